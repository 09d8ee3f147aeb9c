package kubernetes

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/usertext"
)

// endpoint is a configuration with the pod's defaults filled in.
type endpoint struct {
	url, ca string
	jwt     engine.Secret // "": the pod's token
}

// clusterID identifies a cluster. The address is not enough, because pods see the same one in most clusters.
type clusterID struct {
	Host string `json:"host"`
	CA   string `json:"ca"` // SHA-256 of the CA certificates, in hex
}

// cluster is the client of an endpoint.
type cluster struct {
	*kube.Client
	endpoint endpoint
	id       clusterID
}

// host is the configured API server, or else the pod's.
func (b *backend) host(c *config) (string, error) {
	host := strings.TrimRight(c.Host, "/")
	if host == "" {
		host = b.pod.Host()
	}
	if host == "" {
		return "", engine.Invalidf("kubernetes_host is missing, and this server is not in a pod: " +
			"set kubernetes_host in the config to the URL of the API server")
	}
	return host, nil
}

// isOwnCluster reports whether host is the pod's API server, by its address or by the name of its Service.
func (b *backend) isOwnCluster(host string) bool {
	const service = "https://kubernetes.default"
	own := strings.TrimSuffix(b.pod.Host(), ":443")
	ownHosts := []string{own, service, service + ".svc", service + ".svc.cluster.local"}
	return own != "" && slices.Contains(ownHosts, strings.TrimSuffix(host, ":443"))
}

// resolveCluster fills in the pod's token and CA, but only for the pod's own cluster. It then uses the address from the kubelet,
// so that neither the config nor DNS can redirect the token.
func (b *backend) resolveCluster(c *config) (endpoint, error) {
	host, err := b.host(c)
	if err != nil {
		return endpoint{}, err
	}

	e := endpoint{url: host, ca: c.CACert, jwt: c.JWT}
	if c.DisableLocal || !b.isOwnCluster(host) {
		if c.JWT == "" {
			return e, engine.Invalidf("service_account_jwt is missing: write the config with a token for %s. "+
				"This server uses its pod's token only for the cluster that it runs in, and only if disable_local_ca_jwt is false", host)
		}
		return e, nil
	}
	if c.ByTenant && c.JWT == "" {
		return e, errTenant
	}

	e.url = b.pod.Host()
	if e.ca == "" {
		ca, err := os.ReadFile(b.pod.CAFile)
		if err != nil {
			return e, engine.Invalidf("cannot read the pod's CA (%v): set kubernetes_ca_cert in the config", err)
		}
		e.ca = string(ca)
	}
	return e, nil
}

// configuredCluster returns the client for the mount's configuration. It sends nothing.
func (b *backend) configuredCluster(ctx context.Context, v storage.View) (*cluster, error) {
	var c config
	found, err := storage.GetJSON(ctx, v, configKey, &c)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, engine.Invalidf("the engine is not configured: write its config first")
	}

	e, err := b.resolveCluster(&c)
	if err != nil {
		return nil, err
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.cluster != nil {
		if b.cluster.endpoint == e {
			return b.cluster, nil
		}
		b.cluster.Close()
	}

	token := func() (string, error) { return string(e.jwt), nil }
	if e.jwt == "" {
		token = kube.TokenFile(b.pod.TokenFile)
	}
	client := kube.New(kube.Config{URL: e.url, Token: token, CA: func() ([]byte, error) { return []byte(e.ca), nil }})
	b.cluster = &cluster{client, e, e.clusterID()}
	return b.cluster, nil
}

func (e endpoint) clusterID() clusterID {
	sum := sha256.New()
	certs, _ := usertext.Certificates(e.ca, usertext.Servers) // the client reports an unusable CA
	for _, cert := range certs {
		sum.Write(cert.Raw)
	}
	return clusterID{e.url, hex.EncodeToString(sum.Sum(nil))}
}

// explain converts an error from package kube into an actionable message.
func (c *cluster) explain(err error) error {
	var text string
	status, _ := errors.AsType[*kube.StatusError](err)
	_, isFileError := errors.AsType[*fs.PathError](err)

	switch {
	case status != nil && status.Status == http.StatusUnauthorized:
		text = c.URL() + " does not accept the engine's token, which may have expired or belong to another cluster: " +
			"write the config with a valid service_account_jwt"
	case status != nil && status.Status == http.StatusForbidden:
		text = fmt.Sprintf("%s does not allow the engine to %s: check the engine's RBAC permissions. Kubernetes returned: %s",
			c.URL(), status.What, cmp.Or(status.Message, "forbidden"))
	case status != nil && status.Message != "":
		text = fmt.Sprintf("%s failed to %s (status %d): %s", c.URL(), status.What, status.Status, status.Message)
	case status != nil:
		text = fmt.Sprintf("%s responded with status %d to the request to %s: check that kubernetes_host is a healthy API server",
			c.URL(), status.Status, status.What)
	case errors.Is(err, kube.ErrNotKube):
		text = c.URL() + " did not respond like a Kubernetes API server: check kubernetes_host"
	case isFileError:
		text = fmt.Sprintf("%v: mount the pod's token, or write the config with service_account_jwt", err)
	default:
		text = kube.Unreachable(c.URL(), err)
	}

	return &engine.Error{Kind: engine.Upstream, Text: text, Err: err}
}
