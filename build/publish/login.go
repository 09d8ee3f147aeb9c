package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"
	"oras.land/oras-go/v2/registry/remote/errcode"
	"oras.land/oras-go/v2/registry/remote/retry"
)

// newClient returns a client that finds a login as Helm does: its own first, then Docker's.
func newClient() (*auth.Client, error) {
	helm, err := credentials.NewStore(helmRegistryConfig(), credentials.StoreOptions{})
	if err != nil {
		return nil, fmt.Errorf("read Helm's logins: %w", err)
	}

	docker, err := credentials.NewStoreFromDocker(credentials.StoreOptions{})
	if err != nil {
		return nil, fmt.Errorf("read Docker's logins: %w", err)
	}

	return &auth.Client{
		Client:     retry.DefaultClient,
		Cache:      auth.NewCache(),
		Credential: credentials.Credential(credentials.NewStoreWithFallbacks(helm, docker)),
	}, nil
}

// helmRegistryConfig returns the file that helm registry login writes.
func helmRegistryConfig() string {
	base := filepath.Join(os.Getenv("HOME"), ".config")
	if runtime.GOOS == "darwin" {
		base = filepath.Join(os.Getenv("HOME"), "Library", "Preferences")
	}

	base = cmp.Or(os.Getenv("XDG_CONFIG_HOME"), base)
	dir := cmp.Or(os.Getenv("HELM_CONFIG_HOME"), filepath.Join(base, "helm"))
	return cmp.Or(os.Getenv("HELM_REGISTRY_CONFIG"), filepath.Join(dir, "registry", "config.json"))
}

// withAdvice adds the next step to an error about the login or TLS.
func (d destination) withAdvice(err error) error {
	switch {
	case isDenied(err):
		return fmt.Errorf("%w. Run helm registry login %s as a user who may push to %s", err, d.host, d.owner)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%w. To send everything unencrypted, including your login, add PLAIN_HTTP=1", err)
	}
	return err
}

func isDenied(err error) bool {
	return errors.Is(err, auth.ErrBasicCredentialNotFound) || hasStatus(err, http.StatusUnauthorized, http.StatusForbidden)
}

func hasStatus(err error, statuses ...int) bool {
	response, ok := errors.AsType[*errcode.ErrorResponse](err)
	return ok && slices.Contains(statuses, response.StatusCode)
}
