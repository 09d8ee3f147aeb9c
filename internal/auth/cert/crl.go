package cert

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/usertext"
)

const crlFolder = "crl/" // + name

// crl is a list of revoked certificates as it is stored.
type crl struct {
	Serials []string `json:"serials"` // decimal, in order

	revoked map[string]bool // of Serials
}

func decodeCRL(b []byte) (*crl, error) {
	c := &crl{}
	if err := json.Unmarshal(b, c); err != nil {
		return nil, fmt.Errorf("cert: decode crl: %w", err)
	}
	c.revoked = make(map[string]bool, len(c.Serials))
	for _, s := range c.Serials {
		c.revoked[s] = true
	}
	return c, nil
}

// parseCRL reads one or more CRLs. It checks neither signatures nor dates: whoever may write them is trusted.
func parseCRL(text string) (*crl, error) {
	lists, err := usertext.CRLs(text)
	if err != nil {
		return nil, fmt.Errorf("failed to parse CRL: %w", err)
	}
	c := &crl{Serials: []string{}}
	for _, list := range lists {
		for _, e := range list.RevokedCertificateEntries {
			c.Serials = append(c.Serials, e.SerialNumber.String())
		}
	}
	slices.Sort(c.Serials)
	c.Serials = slices.Compact(c.Serials)
	return c, nil
}

func (m *Method) listCRLs(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return collection.List(ctx, req, crlFolder)
}

func (m *Method) loadCRL(ctx context.Context, req *engine.Request, name string) (*crl, error) {
	c, _, err := m.crls.Get(ctx, req.Storage, crlFolder+name, name, decodeCRL)
	return c, err
}

// crlInfo is the answer of readCRL.
type crlInfo struct {
	Serials map[string]struct{} `json:"serials"`
}

func (m *Method) readCRL(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := m.loadCRL(ctx, req, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, engine.ErrNotFound
	}
	serials := make(map[string]struct{}, len(c.Serials))
	for _, s := range c.Serials {
		serials[s] = struct{}{}
	}
	return &engine.Response{Data: map[string]any{"serials": serials}}, nil
}

func (m *Method) writeCRL(_ context.Context, req *engine.Request) (*engine.Response, error) {
	text := req.Data.String("crl")
	if text == "" && req.Data.String("url") != "" {
		return nil, engine.Invalidf("url is not supported: this server does not fetch CRLs; whenever the CRL changes, send it in the crl parameter")
	}
	if text == "" {
		return nil, engine.Invalidf("missing crl: provide the CRL in PEM format")
	}
	c, err := parseCRL(text)
	if err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	return nil, storage.PutJSON(req.Storage, crlFolder+req.Data.String("name"), c)
}

func (m *Method) deleteCRL(_ context.Context, req *engine.Request) (*engine.Response, error) {
	req.Storage.Delete(crlFolder + req.Data.String("name"))
	return nil, nil
}

// revoked returns a test of certificates against all CRLs, by serial number
// alone, as documented.
func (m *Method) revoked(ctx context.Context, req *engine.Request) (func(*x509.Certificate) bool, error) {
	names, err := req.Storage.List(ctx, crlFolder, "", 0)
	if err != nil {
		return nil, err
	}
	var all []*crl
	for _, name := range names {
		c, err := m.loadCRL(ctx, req, name)
		if err != nil {
			return nil, err
		}
		if c != nil {
			all = append(all, c)
		}
	}
	return func(cert *x509.Certificate) bool {
		serial := cert.SerialNumber.String()
		return slices.ContainsFunc(all, func(c *crl) bool { return c.revoked[serial] })
	}, nil
}
