package pkihealth

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

// mount is the engine being checked. It caches responses, so that checks share requests.
type mount struct {
	client    *api.Client
	path      string
	issuers   []issuer
	responses map[string]response
}

type response struct {
	data object // nil: not found
	err  error
}

// object is the data of a response.
type object map[string]any

func (o object) text(name string) string {
	s, _ := o[name].(string)
	return s
}

func (o object) list(name string) []string { return cli.Strings(o[name]) }

func (o object) hasHeader(list, header string) bool {
	return slices.ContainsFunc(o.list(list), func(h string) bool { return strings.EqualFold(h, header) })
}

type issuer struct {
	path, name string
	keyID      string // empty if the mount lacks the private key
	cert       *x509.Certificate
	root       bool
}

func (m *mount) apiPath(path string) string { return m.path + "/" + path }

func (m *mount) tunePath() string { return "sys/mounts/" + m.path + "/tune" }

func (m *mount) fetch(ctx context.Context, path string, list bool) (object, error) {
	if r, ok := m.responses[path]; ok {
		return r.data, r.err
	}

	send := m.client.Logical().ReadWithContext
	if list {
		send = m.client.Logical().ListWithContext
	}
	data, err := cli.DataOf(send(ctx, path))
	m.responses[path] = response{data, err}
	return data, err
}

// loadIssuers needs no permissions: issuers are public.
func (m *mount) loadIssuers(ctx context.Context) error {
	listed, err := m.fetch(ctx, m.apiPath("issuers"), true)
	if err != nil {
		return err
	}

	all, _ := listed["key_info"].(map[string]any)
	for _, id := range listed.list("keys") {
		info, _ := all[id].(map[string]any)
		i := issuer{path: m.apiPath("issuer/" + id), name: object(info).text("issuer_name"), keyID: object(info).text("key_id")}

		data, err := m.fetch(ctx, i.path+"/json", false)
		if err != nil {
			return err
		}
		certs, err := usertext.Certificates(data.text("certificate"), usertext.AnyPurpose)
		if err != nil {
			return fmt.Errorf("%s: %w", i.path, err)
		}

		i.cert = certs[0]
		if i.name == "" {
			i.name = i.cert.Subject.String()
		}
		i.root = i.signed(i.cert)
		m.issuers = append(m.issuers, i)
	}

	if len(m.issuers) == 0 {
		return m.whyNoIssuers(ctx)
	}
	return nil
}

// whyNoIssuers repeats the request raw, because the client library hides the error in a 404, such as a missing mount.
func (m *mount) whyNoIssuers(ctx context.Context) error {
	resp, err := m.client.Logical().ReadRawWithDataWithContext(ctx, m.apiPath("issuers"), map[string][]string{"list": {"true"}})
	if resp != nil {
		resp.Body.Close()
	}
	if refusal, ok := errors.AsType[*api.ResponseError](err); ok && len(refusal.Errors) > 0 {
		return err
	}
	return fmt.Errorf("%s/ has no issuers: check that it is a PKI mount, and generate or import a CA", m.path)
}

func (i issuer) signed(cert *x509.Certificate) bool {
	return bytes.Equal(cert.RawIssuer, i.cert.RawSubject) && cert.CheckSignatureFrom(i.cert) == nil
}

// run is one check in progress.
type run struct {
	*mount
	settings settings
	findings []Finding
	err      error // the first failure that is not a finding
}

func (r *run) report(status Status, path, format string, args ...any) {
	r.findings = append(r.findings, Finding{status, status.String(), "/" + path, fmt.Sprintf(format, args...)})
}

// get reads or lists a path that may not exist. If the request fails, it records the error and returns false.
func (r *run) get(ctx context.Context, path string, list bool) (object, bool) {
	data, err := r.fetch(ctx, path, list)
	if err == nil {
		return data, true
	}

	switch {
	case cli.IsStatus(err, http.StatusForbidden):
		capability := "read"
		if list {
			capability = "list"
		}
		r.report(InsufficientPermissions, path, "Not checked: use a valid token that has the %s capability on %s.", capability, path)
	case r.err == nil:
		r.err = err
	}
	return data, false
}

// read reads a path that every current server has.
func (r *run) read(ctx context.Context, path string) (object, bool) {
	data, ok := r.get(ctx, path, false)
	if ok && data == nil {
		r.report(InvalidVersion, path, "Not checked: the server has no endpoint %s. Upgrade the server, or disable this check.", path)
	}
	return data, data != nil
}

func (r *run) keys(ctx context.Context, path string) ([]string, bool) {
	data, ok := r.get(ctx, path, true)
	return data.list("keys"), ok
}
