// Package pki is the engine that is a certificate authority: it keeps issuers and
// their keys, issues certificates within what roles allow, and says which it has
// revoked. It owns what docs/format/pki.md describes, and never keeps the private
// key of a certificate that it issues.
//
// An issued certificate is one record, written in the one entry of its request
// (ADR 26). A list of revoked certificates is no record at all: what is stored is a
// small key for each of them, from which the list is signed when it is asked for.
//
// https://developer.hashicorp.com/vault/api-docs/secret/pki
package pki

import (
	"context"
	"crypto"
	"fmt"
	"slices"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// backend is one mounted engine.
type backend struct {
	configs     *configStore
	issuerStore *issuerStore

	keys        *keyHandlers
	issuers     *issuerHandlers
	issuing     *issuing
	authorities *authorityHandlers
	publishing  *publishing
	revoking    *revoking
	tidying     *tidying
	responder   *responder
	signing     *crlSigning
	lists       *revocationLists
	acme        *acme
	logger      hclog.Logger
}

// Factory makes the engine of a pki mount.
func Factory(env engine.Env) (engine.Engine, error) {
	configs := &configStore{storage.NewCache[*config](1)}
	keys := &keyStore{configs, storage.NewCache[crypto.Signer](64)}
	issuers := &issuerStore{configs, storage.NewCache[*issuerRecord](64)}
	signers := &signers{configs, issuers, keys}
	lists := &revocationLists{configs: configs, issuers: issuers, keys: keys}
	issuing := &issuing{signers, storage.NewCache[*role](256)}
	return &backend{
		configs:     configs,
		issuerStore: issuers,
		keys:        &keyHandlers{configs, keys, lists},
		issuers:     &issuerHandlers{configs, issuers, keys, lists},
		issuing:     issuing,
		authorities: &authorityHandlers{keys, issuers, lists, signers},
		publishing:  &publishing{configs, issuers, lists},
		revoking:    &revoking{configs, issuers},
		acme:        &acme{configs: configs, issuing: issuing, nonces: newNonceSource(), validator: newValidator(), publicDisabled: publicACMEDisabled()},
		tidying:     &tidying{configs, issuers, lists, env.Logger},
		responder:   &responder{configs: configs, issuers: issuers, keys: keys},
		signing:     &crlSigning{issuers, lists},
		lists:       lists,
		logger:      env.Logger,
	}, nil
}

// Routes serves Vault's PKI API.
func (b *backend) Routes() []engine.Route {
	return slices.Concat(b.configRoutes(), b.keys.routes(), b.issuers.routes(), b.issuers.importRoutes(), b.authorities.routes(),
		b.issuing.roleRoutes(), b.issuing.routes(), b.revoking.routes(), b.lists.routes(), b.publishing.routes(), b.publishing.crlRoutes(), b.responder.routes(), b.signing.routes(), b.acme.routes(), b.tidying.routes())
}

// Revoke implements engine.Revoker.
func (b *backend) Revoke(ctx context.Context, req *engine.Request, revoked []byte) error {
	return b.revoking.revokeLease(ctx, req, revoked)
}

// RevokesInGroups implements engine.GroupRevoker. Every revocation advances the number of its CA's CRL.
func (*backend) RevokesInGroups() {}

// MoveKeepsLeases implements engine.MoveKeepsLeases. As in Vault, a move revokes no certificate.
func (*backend) MoveKeepsLeases() {}

// ref is the path parameter that names an issuer or a key.
func ref(name string) engine.Field {
	return engine.Field{Name: name, Required: true, Help: `Name or ID. The value "default" selects the mount's default issuer or key.`}
}

// cachedAt is what stands at place, decoded once a change and shared; zero if nothing does.
func cachedAt[T any](ctx context.Context, c *storage.Cache[T], v storage.View, place string, decode func([]byte) (T, error)) (T, error) {
	got, _, err := c.Get(ctx, v, place, place, decode)
	if err != nil {
		return got, fmt.Errorf("pki: read %s: %w", place, err)
	}
	return got, nil
}
