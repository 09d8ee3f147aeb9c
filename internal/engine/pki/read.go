package pki

import (
	"context"
	"encoding/pem"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// What files are, to who fetches them.
const (
	typeCert = "application/pkix-cert"
	typeCRL  = "application/pkix-crl"
	typePEM  = "application/pem-certificate-chain"
	typeText = "application/x-pem-file"
)

// publishing shows certificates and lists of revoked ones, mostly to anybody.
type publishing struct {
	configs *configStore
	issuers *issuerStore
	lists   *revocationLists
}

// readRoutes show, to anyone, certificates and lists of revoked ones; and to who may, which there are.
func (h *publishing) routes() []engine.Route {
	issuer, serial := []engine.Field{ref("issuer_ref")}, []engine.Field{{Name: "serial", Required: true, Help: "Serial number of the certificate, or one of ca, ca_chain, crl and delta-crl."}}
	pages := []engine.Field{{Name: "after", Help: "List only the entries after this one."}, {Name: "limit", Type: engine.Int, Help: "Maximum number of entries to return."}}
	open := func(path, help string, fields []engine.Field, answer any, read engine.Handler) engine.Route {
		return engine.Route{Path: path, Help: help, Fields: fields, Public: true, Answers: engine.Answers{engine.Read: answer}, Read: read}
	}
	unsupported := func(path, what string) engine.Route {
		no := func(context.Context, *engine.Request) (*engine.Response, error) {
			return nil, engine.Errorf(engine.Unsupported, "%s is not supported by this server", what)
		}
		return engine.Route{Path: path, Help: "Not supported.", Public: true, Fields: []engine.Field{{Name: "rest", Help: "Not supported."}}, Answers: engine.Answers{engine.Read: engine.Never{}, engine.Update: engine.Never{}}, Read: no, Write: no}
	}
	var special []engine.Route // as Vault's API document lists them: generated clients have a function for each
	for _, name := range []string{"ca_chain", "crl", "delta-crl"} {
		special = append(special, open("cert/"+name, "The same as "+name+", in JSON.", nil, storedInfo{}, func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			of := *req
			of.Data = req.Data.With("serial", name)
			return h.readCert(ctx, &of)
		}))
	}
	return append(special, []engine.Route{
		open("ca", "The default issuer's certificate, in DER format.", nil, engine.Maybe{Data: engine.Stream(typeCert)}, h.showIssuer(false)),
		open("ca/pem", "The default issuer's certificate, in PEM format.", nil, engine.Maybe{Data: engine.Stream(typePEM)}, h.showIssuer(true)),
		open("ca_chain", "The default issuer's chain, in PEM format.", nil, engine.Maybe{Data: engine.Stream(typePEM)}, h.showChain),
		open("issuer/{issuer_ref}/json", "An issuer's certificate and chain.", issuer, issuerShown{}, h.issuerJSON),
		open("issuer/{issuer_ref}/der", "An issuer's certificate, in DER format.", issuer, engine.Maybe{Data: engine.Stream(typeCert)}, h.showIssuer(false)),
		open("issuer/{issuer_ref}/pem", "An issuer's certificate, in PEM format.", issuer, engine.Maybe{Data: engine.Stream(typePEM)}, h.showIssuer(true)),
		open("cert/{serial}", "A certificate issued by this mount, and its revocation time.", serial, storedInfo{}, h.readCert),
		open("cert/{serial}/raw", "A certificate issued by this mount, in DER format.", serial, engine.Maybe{Data: engine.Stream("*/*")}, h.rawCert(false)),
		open("cert/{serial}/raw/pem", "A certificate issued by this mount, in PEM format.", serial, engine.Maybe{Data: engine.Stream("*/*")}, h.rawCert(true)),
		{Path: "certs", Help: "List the serial numbers of the certificates issued by this mount.", Fields: pages, Answers: engine.Answers{engine.List: engine.Keys{}}, List: serials(certPrefix)},
		{Path: "certs/detailed", Help: "List the certificates issued by this mount, with their names and expiry times.", Answers: engine.Answers{engine.List: engine.Named[certListed]{}}, List: listCerts,
			Fields: []engine.Field{pages[0], {Name: "limit", Type: engine.Int, Default: int64(defaultPage), Help: "Maximum number of entries to return, up to 1000."}}},
		{Path: "certs/revoked", Help: "List the serial numbers of revoked certificates.", Fields: pages, Answers: engine.Answers{engine.List: engine.Keys{}}, List: serials(revokedPrefix)},
		unsupported("est/{rest...}", "EST"), unsupported("scep/{rest...}", "SCEP"), unsupported("cmp/{rest...}", "CMPv2"), unsupported("cel/{rest...}", "CEL"),
	}...)
}

// serials lists the serial numbers below prefix.
func serials(prefix string) engine.Handler {
	names := listOf(prefix, colons)
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		if after := req.Data.String("after"); after != "" {
			ids, err := req.Storage.List(ctx, prefix, serialDigits(after), int(req.Data.Int("limit")))
			if err != nil || len(ids) == 0 {
				return nil, err
			}
			for n := range ids {
				ids[n] = colons(ids[n])
			}
			return &engine.Response{Data: map[string]any{"keys": ids}}, nil
		}
		return names(ctx, req)
	}
}

// Certificates that one list may tell of: each is read and parsed for it.
const defaultPage, longestPage = 100, 1000

// listCerts lists certificates with what is in them, a page at a time.
func listCerts(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	limit := req.Data.Int("limit")
	if limit <= 0 || limit > longestPage {
		return nil, engine.Errorf(engine.Invalid, "limit must be between 1 and %d; to list more certificates, request the next page with the after parameter", longestPage)
	}
	serials, err := req.Storage.List(ctx, certPrefix, serialDigits(req.Data.String("after")), int(limit))
	if err != nil {
		return nil, err
	}
	if len(serials) == 0 {
		return nil, engine.ErrNotFound
	}
	info := map[string]any{}
	for n, serial := range serials {
		cert, _, err := kept(ctx, req.Storage, serial)
		if err != nil {
			return nil, err
		}
		var r revocation
		if _, err := storage.GetJSON(ctx, req.Storage, revokedPrefix+serial, &r); err != nil {
			return nil, err
		}
		of := map[string]any{"common_name": cert.Subject.CommonName, "revocation_time": r.At}
		putInside(of, cert)
		serials[n] = colons(serial)
		info[serials[n]] = of
	}
	return &engine.Response{Data: map[string]any{"keys": serials, "key_info": info}}, nil
}

// shown is the issuer that req names, or the default; nil if there is no default.
func (h *publishing) shown(ctx context.Context, req *engine.Request) (*issuer, error) {
	if req.Data.Has("issuer_ref") {
		return h.issuers.read(ctx, req)
	}
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil || c.issuer("default") == nil {
		return nil, err
	}
	return h.issuers.issuer(ctx, req.Storage, "default")
}

// file is der as a file of its type, or as PEM; nothing if it is nil.
func file(der []byte, mime, block string, asPEM bool) *engine.Response {
	switch {
	case der == nil:
		return nil
	case asPEM && block == "CERTIFICATE":
		mime, der = typePEM, pem.EncodeToMemory(&pem.Block{Type: block, Bytes: der})
	case asPEM:
		mime, der = typeText, pem.EncodeToMemory(&pem.Block{Type: block, Bytes: der})
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: mime, Body: der}}
}

func (h *publishing) showIssuer(asPEM bool) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		i, err := h.shown(ctx, req)
		if err != nil || i == nil {
			return nil, err
		}
		return file(i.Certificate, typeCert, "CERTIFICATE", asPEM), nil
	}
}

// chainOfShown is the chain of the issuer that req names, and it.
func (h *publishing) chainOfShown(ctx context.Context, req *engine.Request) (*issuer, []string, error) {
	i, err := h.shown(ctx, req)
	if err != nil || i == nil {
		return nil, nil, err
	}
	chain, err := h.issuers.chain(ctx, req.Storage, i)
	return i, pems(chain), err
}

func (h *publishing) showChain(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	i, chain, err := h.chainOfShown(ctx, req)
	if err != nil || i == nil {
		return nil, err
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: typePEM, Body: []byte(strings.Join(chain, "\n") + "\n")}}, nil
}

func (h *publishing) issuerJSON(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	i, chain, err := h.chainOfShown(ctx, req)
	if err != nil || i == nil {
		return nil, err
	}
	data := map[string]any{"certificate": i.pem + "\n", "ca_chain": withNewlines(chain), "issuer_id": i.ID, "issuer_name": i.Name, "revocation_time": i.Revoked}
	if i.Revoked != 0 {
		data["revocation_time_rfc3339"] = rfc3339(i.Revoked)
	}
	return &engine.Response{Data: data}, nil
}

func (h *publishing) readCert(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	switch name := req.Data.String("serial"); name {
	case "crl", "unified-crl":
		return h.crlJSONHandler(false, crlAsCertificate)(ctx, req)
	case "delta-crl", "unified-delta-crl":
		return h.crlJSONHandler(true, crlAsCertificate)(ctx, req)
	case "ca", "ca_chain":
		i, chain, err := h.chainOfShown(ctx, req)
		if err != nil {
			return nil, err
		}
		if i == nil {
			return nil, engine.ErrNotFound
		}
		data := map[string]any{"certificate": i.pem, "revocation_time": i.Revoked, "revocation_time_rfc3339": ""}
		if i.Revoked != 0 {
			data["revocation_time_rfc3339"] = rfc3339(i.Revoked)
		}
		if name == "ca_chain" {
			data["certificate"], data["ca_chain"] = strings.Join(chain, "\n"), strings.Join(chain, "\n")
		}
		putAuthorityKeyID(data, i.cert)
		putInside(data, i.cert)
		return &engine.Response{Data: data}, nil
	}
	serial := serialDigits(req.Data.String("serial"))
	cert, _, err := kept(ctx, req.Storage, serial)
	if err != nil {
		return nil, err
	}
	if cert == nil {
		return nil, engine.ErrNotFound
	}
	data := map[string]any{"certificate": pemText("CERTIFICATE", cert.Raw), "revocation_time": 0, "revocation_time_rfc3339": ""}
	putInside(data, cert)
	putAuthorityKeyID(data, cert)
	var r revocation
	found, err := storage.GetJSON(ctx, req.Storage, revokedPrefix+serial, &r)
	if err != nil {
		return nil, err
	}
	if found {
		data["revocation_time"], data["revocation_time_rfc3339"] = r.At, rfc3339(r.At)
		if data["issuer_id"], err = h.issuers.issuerOf(ctx, req.Storage, r.Authority); err != nil {
			return nil, err
		}
	}
	return &engine.Response{Data: data}, nil
}

// issuerOf is the ID of an issuer of an authority; "" if there is none any more.
func (m *issuerStore) issuerOf(ctx context.Context, v storage.View, authority string) (string, error) {
	c, err := m.configs.settings(ctx, v)
	if err != nil {
		return "", err
	}
	for n := range c.Issuers {
		i, err := m.load(ctx, v, &c.Issuers[n])
		if err != nil {
			return "", err
		}
		if i.authority() == authority {
			return i.ID, nil
		}
	}
	return "", nil
}

func (h *publishing) rawCert(asPEM bool) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		switch req.Data.String("serial") {
		case "ca":
			return h.showIssuer(asPEM)(ctx, req)
		case "ca_chain":
			return h.showChain(ctx, req)
		case "crl", "unified-crl":
			return h.crlFileHandler(asPEM, false)(ctx, req)
		case "delta-crl", "unified-delta-crl":
			return h.crlFileHandler(asPEM, true)(ctx, req)
		}
		cert, _, err := kept(ctx, req.Storage, serialDigits(req.Data.String("serial")))
		if err != nil {
			return nil, err
		}
		if cert == nil {
			return nil, engine.ErrNotFound
		}
		return file(cert.Raw, typeCert, "CERTIFICATE", asPEM), nil
	}
}
