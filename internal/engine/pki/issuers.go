package pki

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// issuerFields are the parameters of an issuer.
func issuerFields() []engine.Field {
	return append([]engine.Field{ref("issuer_ref"),
		{Name: "issuer_name", Help: "Name of the issuer."},
		{Name: "leaf_not_after_behavior", Default: outliveErr, Help: "What to do if a certificate would outlive the issuer: \"err\" rejects the request, \"truncate\" shortens the lifetime, and \"permit\" issues the certificate anyway. \"always_enforce_err\" rejects the request even where \"err\" would shorten the lifetime instead, such as for a CA certificate."},
		{Name: "manual_chain", Type: engine.StringList, Help: "Issuers to return as the CA chain. The first entry must be this issuer, which you can write as \"self\". If empty, the chain is built automatically."},
		{Name: "usage", Type: engine.StringList, Default: strings.Split(usagesKnown, ","), Help: "read-only, issuing-certificates, crl-signing, ocsp-signing."},
		{Name: "revocation_signature_algorithm", Help: "Signature algorithm for CRLs, such as SHA256WithRSA. If empty, it is chosen to match the key."},
	}, urlFields("enable_aia_url_templating")...)
}

// issuerHandlers serve issuers.
type issuerHandlers struct {
	configs *configStore
	issuers *issuerStore
	keys    *keyStore
	lists   *revocationLists
}

// issuerRoutes are the life of issuers.
func (h *issuerHandlers) routes() []engine.Route {
	return []engine.Route{
		{Path: "issuers", Help: "List the issuers.", Public: true, Answers: engine.Answers{engine.List: engine.Named[issuerListed]{}}, List: h.listIssuers},
		{Path: "issuer/{issuer_ref}", Help: "An issuer: its certificate, chain and settings." + engine.Replaces, Fields: issuerFields(),
			Answers: engine.Answers{engine.Read: issuerInfo{}, engine.Update: issuerInfo{}, engine.Patch: issuerInfo{}, engine.Delete: engine.Nothing{}},
			Read:    h.readIssuer, Write: h.writeIssuer(true), Patch: h.writeIssuer(false), Delete: h.deleteIssuer},
		{Path: "root", Help: "Delete all issuers and keys.", Sudo: true, Answers: engine.Answers{engine.Delete: engine.Nothing{}}, Delete: h.deleteAll},
	}
}

func (h *issuerHandlers) listIssuers(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if len(c.Issuers) == 0 {
		return nil, engine.ErrNotFound
	}
	ids, info := []string{}, map[string]any{}
	for n := range c.Issuers {
		i, err := h.issuers.load(ctx, req.Storage, &c.Issuers[n])
		if err != nil {
			return nil, err
		}
		ids = append(ids, i.ID)
		of := map[string]any{"issuer_name": i.Name, "key_id": i.Key, "is_default": i.ID == c.DefaultIssuer}
		putInside(of, i.cert)
		info[i.ID] = of
	}
	slices.Sort(ids)
	return &engine.Response{Data: map[string]any{"keys": ids, "key_info": info}}, nil
}

func (h *issuerHandlers) readIssuer(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	i, err := h.issuers.read(ctx, req)
	if err != nil {
		return nil, err
	}
	data, err := h.issuers.describe(ctx, req.Storage, i)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: data}, nil
}

// writeIssuer changes an issuer; with all, what the caller leaves out gets its default.
func (h *issuerHandlers) writeIssuer(all bool) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		i, err := h.issuers.change(ctx, req, func(c *config, e *issuerEntry, r *issuerRecord) error {
			if all {
				r.URLs = urls{}
			}
			return editIssuer(req.Data, all, c, e, r)
		})
		if err != nil {
			return nil, err
		}
		data, err := h.issuers.describe(ctx, req.Storage, i)
		if err != nil {
			return nil, err
		}
		return &engine.Response{Data: data}, nil
	}
}

// editIssuer sets what d gives, or with all everything, of an issuer.
func editIssuer(d engine.Data, all bool, c *config, e *issuerEntry, r *issuerRecord) error {
	if all || d.Has("issuer_name") {
		if err := c.checkIssuerName(d.String("issuer_name"), e.ID); err != nil {
			return err
		}
		e.Name = d.String("issuer_name")
	}
	if all || d.Has("leaf_not_after_behavior") {
		r.Outlive = d.String("leaf_not_after_behavior")
		if !slices.Contains([]string{outliveErr, outliveAlways, outliveTruncate, outlivePermit}, r.Outlive) {
			return engine.Invalidf("unknown leaf_not_after_behavior %q: a certificate that would outlive the issuer can be shortened (truncate), issued anyway (permit) or rejected (err or always_enforce_err)", r.Outlive)
		}
	}
	if all || d.Has("usage") {
		if r.Revoked != 0 && d.Has("usage") && slices.Contains(d.Strings("usage"), useIssuing) {
			return engine.Invalidf("issuer %s is revoked and can no longer issue certificates: remove %s from usage", e.ID, useIssuing)
		}
		if err := r.setUsage(d.Strings("usage")); err != nil {
			return err
		}
	}
	if all || d.Has("revocation_signature_algorithm") {
		algorithm, err := parseAlgorithm(d.String("revocation_signature_algorithm"), r.cert.PublicKey)
		if err != nil {
			return err
		}
		r.Algorithm = algorithmName(algorithm)
	}
	if all || d.Has("manual_chain") {
		r.ManualChain = nil
		for n, name := range d.Strings("manual_chain") {
			link := c.issuer(name)
			if n == 0 && name == "self" {
				link = e
			}
			switch {
			case link == nil:
				return noIssuer(name)
			case n == 0 && link.ID != e.ID:
				return engine.Invalidf("manual_chain must start with this issuer: make \"self\" or %s the first entry", e.ID)
			case slices.Contains(r.ManualChain, link.ID):
				return engine.Invalidf("manual_chain lists the issuer %s twice", link.ID)
			}
			r.ManualChain = append(r.ManualChain, link.ID)
		}
	}
	return r.URLs.edit(d, "enable_aia_url_templating")
}

// setUsage sets what an issuer may be used for.
func (r *issuerRecord) setUsage(list []string) error {
	usage := []string{readOnly}
	for _, u := range list {
		u = strings.ToLower(u)
		switch {
		case !slices.Contains(strings.Split(usagesKnown, ","), u):
			return engine.Invalidf("unknown usage %q; use %s", u, usagesKnown)
		case u == useCRL && r.cert.KeyUsage != 0 && r.cert.KeyUsage&x509.KeyUsageCRLSign == 0:
			return engine.Invalidf("usage cannot include crl-signing, because the issuer's certificate lacks the CRLSign key usage")
		case !slices.Contains(usage, u):
			usage = append(usage, u)
		}
	}
	r.Usage = usage
	return nil
}

func (h *issuerHandlers) deleteIssuer(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var resp *engine.Response
	name := req.Data.String("issuer_ref")
	_, err := configure(ctx, req.Storage, func(c *config) error {
		e := c.issuer(name)
		if e == nil {
			return nil // gone already: whoever repeats a deletion wants just that
		}
		id := e.ID
		req.Storage.Delete(issuerPrefix + id)
		c.Issuers = slices.DeleteFunc(c.Issuers, func(e issuerEntry) bool { return e.ID == id })
		if c.DefaultIssuer == id {
			c.DefaultIssuer = ""
			resp = &engine.Response{Warnings: []string{"Issuer " + id + " was the default. Choose another at config/issuers. Until then, roles that use the default issuer cannot issue certificates."}}
		}
		return h.issuers.rechain(ctx, req.Storage, c)
	})
	return resp, err
}

func (h *issuerHandlers) deleteAll(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	_, err := configure(ctx, req.Storage, func(c *config) error {
		for _, e := range c.Issuers {
			req.Storage.Delete(issuerPrefix + e.ID)
		}
		for _, e := range c.Keys {
			h.keys.forgetKey(req.Storage, e.ID)
		}
		c.Issuers, c.Keys, c.DefaultIssuer, c.DefaultKey = nil, nil, "", ""
		return nil
	})
	return nil, err
}
