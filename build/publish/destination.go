package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote"
)

// destination is an owner's part of a registry.
type destination struct {
	host, owner string
	plainHTTP   bool
	client      remote.Client
}

// connect checks that the registry of HOST/OWNER responds, and accepts the stored login.
func connect(ctx context.Context, prefix string, plainHTTP bool) (destination, error) {
	ref, err := registry.ParseReference(strings.TrimSuffix(prefix, "/"))
	if err != nil || ref.Reference != "" {
		return destination{}, errors.New("REGISTRY must be HOST/OWNER in lower case, such as ghcr.io/alice, without a scheme, login or tag")
	}
	if !strings.ContainsAny(ref.Registry, ".:") && ref.Registry != "localhost" {
		return destination{}, fmt.Errorf("nodes would look for %s on Docker Hub. Add a domain or a port to the host in REGISTRY", ref)
	}

	client, err := newClient()
	if err != nil {
		return destination{}, err
	}
	d := destination{host: ref.Registry, owner: ref.Repository, plainHTTP: plainHTTP, client: client}

	err = d.ping(ctx)
	if errors.Is(err, http.ErrSchemeMismatch) && isLoopback(d.host) {
		d.plainHTTP = true
		err = d.ping(ctx)
	}
	if err != nil {
		return destination{}, fmt.Errorf("connect to %s: %w", d.host, d.withAdvice(err))
	}
	return d, nil
}

func isLoopback(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	return name == "localhost" || net.ParseIP(name).IsLoopback()
}

func (d destination) ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	r, err := remote.NewRegistry(d.host)
	if err != nil {
		return err
	}
	r.Client = d.client
	r.PlainHTTP = d.plainHTTP
	return r.Ping(ctx)
}

func (d destination) repository(name string) *remote.Repository {
	return &remote.Repository{
		Reference: registry.Reference{Registry: d.host, Repository: d.owner + "/" + name},
		Client:    d.client,
		PlainHTTP: d.plainHTTP,
	}
}

func (d destination) prefix() string { return d.host + "/" + d.owner }

func (d destination) reference(a artifact) string { return d.prefix() + "/" + a.name + ":" + a.tag }
