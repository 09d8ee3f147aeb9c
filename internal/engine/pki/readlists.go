package pki

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// crlRoutes returns the public CRL routes. There is only one cluster, so the unified CRLs equal the local ones.
func (h *publishing) crlRoutes() (all []engine.Route) {
	add := func(path, help string, fields []engine.Field, answer any, read engine.Handler) {
		all = append(all, engine.Route{
			Path:    path,
			Help:    help,
			Fields:  fields,
			Public:  true,
			Answers: engine.Answers{engine.Read: answer},
			Read:    read,
		})
	}

	issuer := []engine.Field{ref("issuer_ref")}
	der := engine.Maybe{Data: engine.Stream(typeCRL)}
	text := engine.Maybe{Data: engine.Stream(typeText)}
	lists := []struct {
		path, defaultHelp, issuerHelp string
		delta                         bool
	}{
		{path: "crl", defaultHelp: "The default issuer's CRL", issuerHelp: "An issuer's CRL"},
		{
			path:        "crl/delta",
			defaultHelp: "The default issuer's delta CRL (revocations since the last complete CRL)",
			issuerHelp:  "An issuer's delta CRL (revocations since the last complete CRL)",
			delta:       true,
		},
	}

	for _, list := range lists {
		for _, source := range []string{"", "unified-"} {
			path := source + list.path
			add(path, list.defaultHelp+", in DER format.", nil, der, h.crlFileHandler(false, list.delta))
			add(path+"/pem", list.defaultHelp+", in PEM format.", nil, text, h.crlFileHandler(true, list.delta))

			path = "issuer/{issuer_ref}/" + path
			add(path, list.issuerHelp+".", issuer, listShown{}, h.crlJSONHandler(list.delta, crlOfIssuer))
			add(path+"/der", list.issuerHelp+", in DER format.", issuer, der, h.crlFileHandler(false, list.delta))
			add(path+"/pem", list.issuerHelp+", in PEM format.", issuer, text, h.crlFileHandler(true, list.delta))
		}
	}
	return all
}

func (h *publishing) crlFileHandler(asPEM, delta bool) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		i, err := h.shown(ctx, req)
		if err != nil {
			return nil, err
		}
		if i == nil {
			return nil, nil
		}

		der, err := h.lists.list(ctx, req.Storage, i, delta)
		if err != nil {
			return nil, err
		}
		return file(der, typeCRL, "X509 CRL", asPEM), nil
	}
}

// crlOfIssuer is the response of issuer/REF/crl.
func crlOfIssuer(crl string) map[string]any { return map[string]any{"crl": crl + "\n"} }

// crlAsCertificate is the response of cert/crl, which has the fields of a certificate.
func crlAsCertificate(crl string) map[string]any {
	return map[string]any{"certificate": crl, "revocation_time": 0, "revocation_time_rfc3339": ""}
}

// crlJSONHandler responds with the CRL of the issuer that req names. describe turns its PEM into the response.
func (h *publishing) crlJSONHandler(delta bool, describe func(crl string) map[string]any) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		i, err := h.shown(ctx, req)
		if err != nil {
			return nil, err
		}
		if i == nil {
			return nil, engine.ErrNotFound
		}

		der, err := h.lists.list(ctx, req.Storage, i, delta)
		if err != nil {
			return nil, err
		}
		if der == nil {
			return nil, engine.ErrNotFound
		}
		return &engine.Response{Data: describe(pemText("X509 CRL", der))}, nil
	}
}
