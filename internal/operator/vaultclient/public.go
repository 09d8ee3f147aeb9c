package vaultclient

import (
	"context"

	vault "github.com/hashicorp/vault/api"
)

// ReadPublic reads a path that needs no token, and does not log in. An empty namespace is the login's. Errors are those of Client.Read.
func (p *Pool) ReadPublic(ctx context.Context, login Login, namespace, path string) (*vault.Secret, error) {
	if err := p.breakers.guard(ctx, login.Server); err != nil {
		return nil, err
	}

	connection, err := p.connections.client(login.Server, login.Namespace, login.ExtraHeaders)
	if err != nil {
		return nil, err
	}

	client := &Client{vault: connection, login: login}
	secret, err := client.In(namespace).Read(ctx, path)
	return secret, p.breakers.suspect(ctx, login.Server, err)
}
