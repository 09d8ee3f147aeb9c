package cert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/usertext"
)

const (
	ocspCache  = 100              // answers that are kept, unless ocsp_cache_size says otherwise
	ocspTime   = 5 * time.Second  // for one question
	ocspAll    = 20 * time.Second // for all of a login
	ocspAnswer = 64 << 10         // bytes
	clockSkew  = 5 * time.Minute
)

// ocspRule says how a role asks OCSP servers whether a certificate has been revoked.
type ocspRule struct {
	Enabled  bool     `json:"ocsp_enabled,omitempty" help:"Ask an OCSP server whether the client's certificate has been revoked."`
	CAs      string   `json:"ocsp_ca_certificates,omitempty" answer:"PEM." help:"More CAs that may sign OCSP responses, in PEM."`
	Servers  []string `json:"ocsp_servers_override,omitempty" help:"URLs of OCSP servers, instead of those that the certificate names."`
	FailOpen bool     `json:"ocsp_fail_open,omitempty" help:"Allow the login if no OCSP server responds or knows the certificate."`
	QueryAll bool     `json:"ocsp_query_all_servers,omitempty" help:"Ask all servers; each must say that the certificate is good."`
	MaxAge   int64    `json:"ocsp_this_update_max_age,omitempty" param:",seconds" help:"Maximum age of an OCSP response. With 0, only its own expiry applies."`
	Retries  int64    `json:"ocsp_max_retries,omitempty" default:"4" help:"Number of retries for a server that does not respond. The default is 4."`

	signers []*x509.Certificate // of CAs
}

// compile checks and parses the rule.
func (r *ocspRule) compile() error {
	r.signers = nil
	if r.CAs != "" {
		var err error
		if r.signers, err = parseCertificates(r.CAs, usertext.AnyPurpose); err != nil {
			return fmt.Errorf("ocsp_ca_certificates: %w", err)
		}
	}
	for _, s := range r.Servers {
		if !isHTTP(s) {
			return fmt.Errorf("ocsp_servers_override: %q is not a URL that begins with http:// or https://", s)
		}
	}
	if r.Retries < 0 || r.Retries > 10 {
		return errors.New("ocsp_max_retries must be between 0 and 10")
	}
	return nil
}

func isHTTP(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// asker asks OCSP servers, and keeps their answers as long as these say. Safe for concurrent use.
type asker struct {
	client *http.Client

	mu   sync.Mutex
	kept map[question]verdict
}

// question is whether a certificate is good by the rules of a role, of which each version is another.
type question struct {
	role *role
	cert string // its fingerprint
}

type verdict struct {
	revoked bool
	until   time.Time
}

func newAsker() *asker {
	return &asker{kept: map[question]verdict{}, client: &http.Client{Timeout: ocspTime, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 2, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("it redirects") }}}
}

// Close implements engine.Closer.
func (m *Method) Close() { m.asker.client.CloseIdleConnections() }

// check refuses the first certificate of chain unless OCSP servers say that it is good. peer is what the client showed.
func (a *asker) check(ctx context.Context, r *role, chain, peer []*x509.Certificate, size int64) error {
	leaf := chain[0]
	q := question{r, proof(leaf)}
	a.mu.Lock()
	v, known := a.kept[q]
	a.mu.Unlock()
	if !known || time.Now().After(v.until) {
		var err error
		if v, err = a.ask(ctx, r, leaf, issuerOf(leaf, slices.Concat(chain[1:], peer[1:], r.signers))); err != nil {
			if r.FailOpen {
				return nil
			}
			return &engine.Error{Kind: engine.Upstream, Text: "whether the client certificate has been revoked is unknown: " + err.Error(), Err: err}
		}
		a.keep(q, v, int(cmp.Or(size, ocspCache)))
	}
	if v.revoked {
		return engine.Invalidf("the client certificate has been revoked")
	}
	return nil
}

// keep remembers a verdict, and forgets others if there are too many.
func (a *asker) keep(q question, v verdict, size int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for old := range a.kept {
		if len(a.kept) < size {
			break
		}
		delete(a.kept, old)
	}
	a.kept[q] = v
}

// issuerOf is the certificate among others that signed c; nil if it is not there.
func issuerOf(c *x509.Certificate, others []*x509.Certificate) *x509.Certificate {
	for _, o := range others {
		if c.CheckSignatureFrom(o) == nil {
			return o
		}
	}
	return nil
}

// ask asks the servers one after the other, until one knows the certificate, or all.
func (a *asker) ask(ctx context.Context, r *role, leaf, issuer *x509.Certificate) (verdict, error) {
	ctx, cancel := context.WithTimeout(ctx, ocspAll)
	defer cancel()
	servers := r.Servers
	if len(servers) == 0 {
		servers = leaf.OCSPServer
	}
	switch {
	case issuer == nil:
		return verdict{}, errors.New("its issuer is not known: add it to ocsp_ca_certificates")
	case len(servers) == 0:
		return verdict{}, errors.New("it names no OCSP server: set ocsp_servers_override")
	}
	body, err := ocsp.CreateRequest(leaf, issuer, nil)
	if err != nil {
		return verdict{}, err
	}
	var good *verdict
	var failed error
	for _, server := range servers {
		v, err := a.askServer(ctx, r, server, body, leaf, issuer)
		switch {
		case err != nil:
			failed = fmt.Errorf("%s: %w", server, err)
		case v.revoked || !r.QueryAll:
			return v, nil
		case good == nil || v.until.Before(good.until):
			good = &v
		}
	}
	if failed != nil {
		return verdict{}, failed
	}
	return *good, nil
}

// askServer asks one server, and again if it does not answer.
func (a *asker) askServer(ctx context.Context, r *role, server string, body []byte, leaf, issuer *x509.Certificate) (v verdict, err error) {
	for n := range r.Retries + 1 {
		if n > 0 {
			select {
			case <-ctx.Done():
				return v, err
			case <-time.After(100 * time.Millisecond << n):
			}
		}
		var answer []byte
		if answer, err = a.post(ctx, server, body); err == nil {
			return r.judge(answer, leaf, issuer)
		}
	}
	return v, err
}

func (a *asker) post(ctx context.Context, server string, body []byte) ([]byte, error) {
	if !isHTTP(server) {
		return nil, errors.New("it is not asked by HTTP")
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, server, bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("it has no valid URL")
	}
	req.Header.Set("Content-Type", "application/ocsp-request")
	resp, err := a.client.Do(req)
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			err = e.Err // its text has the URL again
		}
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it answers %s", resp.Status)
	}
	return io.ReadAll(io.LimitReader(resp.Body, ocspAnswer))
}

// judge reads an answer that the issuer, a responder of its, or another authority of the role has signed.
func (r *ocspRule) judge(answer []byte, leaf, issuer *x509.Certificate) (verdict, error) {
	var got *ocsp.Response
	var err error
	for _, by := range slices.Concat([]*x509.Certificate{issuer}, r.signers) {
		if got, err = ocsp.ParseResponseForCert(answer, leaf, by); err != nil {
			continue
		}
		if c := got.Certificate; c == nil || c.Equal(by) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageOCSPSigning) && time.Now().Before(c.NotAfter) {
			break
		}
		err = errors.New("its answer is signed by a certificate that may not sign answers")
	}
	if err != nil {
		return verdict{}, err
	}
	now := time.Now()
	switch {
	case got.Status != ocsp.Good && got.Status != ocsp.Revoked:
		return verdict{}, errors.New("it does not know the certificate")
	case got.ThisUpdate.After(now.Add(clockSkew)) || !got.NextUpdate.IsZero() && now.After(got.NextUpdate.Add(clockSkew)):
		return verdict{}, errors.New("its answer is out of date")
	case r.MaxAge > 0 && now.Sub(got.ThisUpdate) > time.Duration(r.MaxAge)*time.Second:
		return verdict{}, errors.New("its answer is older than ocsp_this_update_max_age")
	}
	v := verdict{got.Status == ocsp.Revoked, got.NextUpdate}
	if limit := got.ThisUpdate.Add(time.Duration(r.MaxAge) * time.Second); r.MaxAge > 0 && limit.Before(v.until) {
		v.until = limit
	}
	return v, nil
}
