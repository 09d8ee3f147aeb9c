package pki

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// ActiveIssuer is an issuer that can sign certificates, and has not been replaced.
type ActiveIssuer struct {
	ID, Name string
	Chain    []*x509.Certificate // its own first, then its parents as far as the mount has them; shared
}

// ActiveIssuers returns the issuers of a mount whose expiry would stop it from issuing valid certificates.
// It returns none if e is not a PKI engine.
func ActiveIssuers(ctx context.Context, e engine.Engine, req *engine.Request) ([]ActiveIssuer, error) {
	b, isPKI := e.(*backend)
	if !isPKI {
		return nil, nil
	}

	c, err := b.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	signers, err := b.issuerStore.loadSigners(ctx, req.Storage, c)
	if err != nil {
		return nil, err
	}

	isSelected := map[string]bool{c.DefaultIssuer: true}
	if len(signers) > 1 { // otherwise nothing can be replaced, so the roles do not matter
		if err := addIssuersOfRoles(ctx, req.Storage, c, isSelected); err != nil {
			return nil, err
		}
	}

	var inUse []*issuer // the selected issuers and their parents
	for _, i := range signers {
		signsSelected := func(s *issuer) bool { return isSelected[s.ID] && slices.Contains(s.Chain, i.ID) }
		if slices.ContainsFunc(signers, signsSelected) {
			inUse = append(inUse, i)
		}
	}

	var active []ActiveIssuer
	for _, i := range signers {
		if !isSelected[i.ID] && isReplaced(i, signers, inUse) {
			continue
		}

		chain, err := b.issuerStore.pathToRoot(ctx, req.Storage, i)
		if err != nil {
			return nil, err
		}
		active = append(active, ActiveIssuer{ID: i.ID, Name: i.Name, Chain: chain})
	}
	return active, nil
}

// loadSigners returns the issuers that have a key, and may issue certificates.
func (m *issuerStore) loadSigners(ctx context.Context, v storage.View, c *config) (signers []*issuer, err error) {
	for _, entry := range c.Issuers {
		if entry.Key == "" {
			continue
		}

		i, err := m.load(ctx, v, &entry)
		if err != nil {
			return nil, err
		}
		if i.may(useIssuing) {
			signers = append(signers, i)
		}
	}
	return signers, nil
}

func addIssuersOfRoles(ctx context.Context, v storage.View, c *config, ids map[string]bool) error {
	return v.View(rolePrefix).Visit(ctx, func(_ string, stored []byte) error {
		var r struct {
			Issuer string `json:"issuer_ref"`
		}
		if err := json.Unmarshal(stored, &r); err != nil {
			return err
		}

		if e := c.issuer(r.Issuer); e != nil {
			ids[e.ID] = true
		}
		return nil
	})
}

// isReplaced judges an issuer that neither the default nor a role selects. A request may still name it, so it needs a successor:
// a later certificate with its subject, or an issuer in use that is also a root, or also an intermediate.
// A parent of a selected issuer is its own successor here, because that issuer's chain already covers it.
func isReplaced(i *issuer, signers, inUse []*issuer) bool {
	renews := func(s *issuer) bool {
		return bytes.Equal(s.cert.RawSubject, i.cert.RawSubject) && s.cert.NotAfter.After(i.cert.NotAfter)
	}
	isSameKind := func(s *issuer) bool { return s.isRoot() == i.isRoot() }
	return slices.ContainsFunc(signers, renews) || slices.ContainsFunc(inUse, isSameKind)
}

// pathToRoot returns the best path in i's chain. An imported or manual chain may also have expired cross-signed certificates.
func (m *issuerStore) pathToRoot(ctx context.Context, v storage.View, i *issuer) (path []*x509.Certificate, err error) {
	chain, err := m.chain(ctx, v, i)
	if err != nil {
		return nil, err
	}

	path = []*x509.Certificate{i.cert}
	for _, id := range chainOf(i, chain)[1:] {
		n := slices.IndexFunc(chain, func(parent *issuer) bool { return parent.ID == id })
		path = append(path, chain[n].cert)
	}
	return path, nil
}
