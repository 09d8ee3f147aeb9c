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
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	defaultOCSPCacheSize = 100              // number of cached responses if ocsp_cache_size is not set
	ocspRequestTimeout   = 5 * time.Second  // for one OCSP request
	ocspTotalTimeout     = 20 * time.Second // for all OCSP requests of one role in a login
	maxOCSPResponseSize  = 64 << 10         // bytes
	clockSkew            = 5 * time.Minute
)

var (
	errRedirect = errors.New("redirects are not followed")
	errRevoked  = engine.Invalidf("the client certificate has been revoked")
)

type ocspConfig struct {
	Enabled  bool     `json:"ocsp_enabled,omitempty" help:"Ask an OCSP server whether the client's certificate has been revoked."`
	CAs      string   `json:"ocsp_ca_certificates,omitempty" answer:"In PEM." help:"PEM certificates of additional CAs that may sign OCSP responses."`
	Servers  []string `json:"ocsp_servers_override,omitempty" help:"URLs of OCSP servers to use instead of those in the certificate."`
	FailOpen bool     `json:"ocsp_fail_open,omitempty" help:"Allow the login if no OCSP server responds, or if the certificate's status is unknown."`
	QueryAll bool     `json:"ocsp_query_all_servers,omitempty" help:"Query all OCSP servers, and require each to report the certificate as good."`
	MaxAge   int64    `json:"ocsp_this_update_max_age,omitempty" param:",seconds" help:"Maximum age of an OCSP response. With 0, a response is accepted at any age until it expires."`
	Retries  int64    `json:"ocsp_max_retries,omitempty" default:"4" help:"Number of retries for a server that does not respond. The default is 4."`

	signers []*x509.Certificate // parsed from the CAs field
}

// compile validates the settings and parses the CA certificates.
func (r *ocspConfig) compile() error {
	r.signers = nil
	if r.CAs != "" {
		var err error
		r.signers, err = parseCertificates(r.CAs, usertext.AnyPurpose)
		if err != nil {
			return fmt.Errorf("ocsp_ca_certificates: %w", err)
		}
	}

	for _, s := range r.Servers {
		if !isHTTPURL(s) {
			return fmt.Errorf("ocsp_servers_override: %q is not a URL that begins with http:// or https://", s)
		}
	}
	if r.Retries < 0 || r.Retries > 10 {
		return errors.New("ocsp_max_retries must be between 0 and 10")
	}
	return nil
}

func isHTTPURL(rawURL string) bool {
	u, err := url.Parse(rawURL)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// ocspChecker queries OCSP servers and caches their responses until they expire. It is safe for concurrent use.
type ocspChecker struct {
	client *http.Client

	mu    sync.Mutex
	cache map[ocspCacheKey]ocspResult
}

// ocspCacheKey identifies a certificate and the role that the certificate was checked for. The key holds a pointer to the
// role. A changed role has a new pointer, so the results cached under the old pointer are never used again.
type ocspCacheKey struct {
	role        *role
	fingerprint string
}

type ocspResult struct {
	revoked bool
	expires time.Time
}

// unavailableError means that a responder is unreachable, or cannot serve any request now.
type unavailableError struct{ error }

func (e unavailableError) Unwrap() error { return e.error }

func isUnavailable(err error) bool {
	_, ok := errors.AsType[unavailableError](err)
	return ok || errors.Is(err, ocsp.ResponseError{Status: ocsp.TryLater})
}

func newOCSPChecker() *ocspChecker {
	transport := &http.Transport{
		DialContext:         egress.Dial,
		ForceAttemptHTTP2:   true,
		Proxy:               http.ProxyFromEnvironment,
		MaxIdleConnsPerHost: 2,
		IdleConnTimeout:     time.Minute,
	}
	client := &http.Client{
		Timeout:       ocspRequestTimeout,
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return errRedirect },
	}
	return &ocspChecker{cache: map[ocspCacheKey]ocspResult{}, client: client}
}

// Close implements engine.Closer.
func (m *Method) Close() { m.ocsp.client.CloseIdleConnections() }

// check returns an error unless OCSP reports the first certificate of chain as good, or the role fails open.
// peer holds the certificates that the client presented.
func (a *ocspChecker) check(ctx context.Context, r *role, chain, peer []*x509.Certificate, cacheSize int64) error {
	leaf := chain[0]
	key := ocspCacheKey{r, proof(leaf)}

	a.mu.Lock()
	v, cached := a.cache[key]
	a.mu.Unlock()

	if !cached || time.Now().After(v.expires) {
		issuer, verified := r.issuerFor(chain, peer)
		wasRevoked := v.revoked
		var err error
		v, err = a.queryServers(ctx, r, leaf, issuer)
		if err != nil {
			if ctx.Err() != nil { // a client can cause this by a slow body or a half-closed connection, and still read the response
				return ctx.Err()
			}

			if r.FailOpen && wasRevoked {
				return errRevoked
			}

			// A client must not be able to skip the check by omitting its issuer, or by substituting one that the responder does not know.
			needsIssuer := !verified && !isSelfSigned(leaf) && len(r.serversFor(leaf)) > 0 && !isUnavailable(err)
			if r.FailOpen && !needsIssuer {
				return nil
			}
			if r.FailOpen && issuer != nil {
				err = fmt.Errorf("%w; for ocsp_fail_open to apply, add the certificate's issuer to ocsp_ca_certificates", err)
			}
			return &engine.Error{
				Kind: engine.Upstream,
				Text: "the revocation status of the client certificate is unknown: " + err.Error(),
				Err:  err,
			}
		}
		a.cacheResult(key, v, int(cmp.Or(cacheSize, defaultOCSPCacheSize)))
	}

	if v.revoked {
		return errRevoked
	}
	return nil
}

// cacheResult evicts arbitrary entries if the cache is full.
func (a *ocspChecker) cacheResult(key ocspCacheKey, v ocspResult, size int) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for old := range a.cache {
		if len(a.cache) < size {
			break
		}
		delete(a.cache, old)
	}
	a.cache[key] = v
}

// issuerFor returns the issuer of chain[0], or nil. An issuer that only the client supplied is not verified, because a signature
// can be valid under several keys.
func (r *role) issuerFor(chain, peer []*x509.Certificate) (issuer *x509.Certificate, verified bool) {
	leaf := chain[0]
	trusted := slices.Concat(chain[1:], r.cas, r.signers)
	if ca := findIssuer(leaf, trusted); ca != nil {
		return ca, true
	}

	// A pinned leaf may be signed with SHA-1, or encode its issuer's name differently.
	for _, ca := range trusted {
		hasName := strings.EqualFold(ca.Subject.String(), leaf.Issuer.String())
		if hasName && ca.CheckSignature(leaf.SignatureAlgorithm, leaf.RawTBSCertificate, leaf.Signature) == nil {
			return ca, true
		}
	}

	if ca := findIssuer(leaf, peer[1:]); ca != nil {
		return ca, false
	}

	for _, ca := range r.signers { // the responder decides whether this name is the issuer's
		if leaf.CheckSignatureFrom(ca) == nil {
			return ca, false
		}
	}
	return nil, false
}

func isSelfSigned(c *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, c.RawSubject) && c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func findIssuer(c *x509.Certificate, candidates []*x509.Certificate) *x509.Certificate {
	for _, o := range candidates {
		if bytes.Equal(c.RawIssuer, o.RawSubject) && c.CheckSignatureFrom(o) == nil {
			return o
		}
	}
	return nil
}

func (r *ocspConfig) serversFor(leaf *x509.Certificate) []string {
	if len(r.Servers) > 0 {
		return r.Servers
	}
	return leaf.OCSPServer
}

// totalTimeout leaves a login that fails open the time to finish. It ignores the deadline of ctx, or a client could skip the check
// by delaying its request body.
func (r *ocspConfig) totalTimeout(ctx context.Context) time.Duration {
	limit, ok := timing.RequestLimit(ctx)
	if !ok || !r.FailOpen {
		return ocspTotalTimeout
	}

	reserved := min(limit/4, 2*time.Second)
	return min(limit-reserved, ocspTotalTimeout)
}

// queryServers returns the status from the first server in the list that has one. With ocsp_query_all_servers, it
// queries every server, and stops early only if a server reports the certificate as revoked.
func (a *ocspChecker) queryServers(ctx context.Context, r *role, leaf, issuer *x509.Certificate) (ocspResult, error) {
	timeout := r.totalTimeout(ctx)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	servers := r.serversFor(leaf)
	switch {
	case issuer == nil:
		return ocspResult{}, errors.New("the certificate's issuer was not found: add it to ocsp_ca_certificates")
	case len(servers) == 0:
		return ocspResult{}, errors.New("the certificate does not specify an OCSP server: set ocsp_servers_override")
	}

	body, err := ocsp.CreateRequest(leaf, issuer, nil)
	if err != nil {
		return ocspResult{}, err
	}

	// A query starts before its turn if earlier servers hang, so that each server gets at least half of the timeout.
	stagger := timeout / time.Duration(2*len(servers))
	queries := make([]*scheduledQuery, len(servers))
	for i, server := range servers {
		queries[i] = scheduleQuery(time.Duration(i)*stagger, func() (ocspResult, error) {
			return a.queryServer(ctx, r, server, body, leaf, issuer)
		})
		defer queries[i].timer.Stop()
	}

	var good *ocspResult
	var failure error
	for i, server := range servers {
		v, err := queries[i].await()
		if err != nil {
			if failure == nil || isUnavailable(failure) { // an outage must not hide another server's response
				failure = fmt.Errorf("%s: %w", server, err)
			}
			continue
		}
		if v.revoked || !r.QueryAll {
			return v, nil
		}
		if good == nil || v.expires.Before(good.expires) {
			good = &v
		}
	}

	if failure != nil {
		return ocspResult{}, failure
	}
	return *good, nil
}

// scheduledQuery starts after a delay, or as soon as its result is needed.
type scheduledQuery struct {
	timer      *time.Timer
	done       chan struct{}
	result     ocspResult
	err        error
	panicValue any
}

func scheduleQuery(delay time.Duration, query func() (ocspResult, error)) *scheduledQuery {
	q := &scheduledQuery{done: make(chan struct{})}
	q.timer = time.AfterFunc(delay, func() {
		defer close(q.done)
		defer func() { // net/http recovers only the request's own goroutine
			q.panicValue = recover()
		}()
		q.result, q.err = query()
	})
	return q
}

func (q *scheduledQuery) await() (ocspResult, error) {
	if wasPending := q.timer.Stop(); wasPending {
		q.timer.Reset(0)
	}

	<-q.done
	if q.panicValue != nil {
		panic(q.panicValue)
	}
	return q.result, q.err
}

func (a *ocspChecker) queryServer(
	ctx context.Context, r *role, server string, body []byte, leaf, issuer *x509.Certificate,
) (v ocspResult, err error) {
	for n := range r.Retries + 1 {
		if n > 0 {
			if !timing.Sleep(ctx, timing.Backoff(int(n), 100*time.Millisecond, timing.NoLimit)) {
				return v, err
			}
		}

		der, postErr := a.post(ctx, server, body)
		if postErr == nil {
			return r.verifyResponse(der, leaf, issuer)
		}
		if err == nil || isUnavailable(err) { // an outage must not hide an earlier response
			err = postErr
		}
	}
	return v, err
}

func (a *ocspChecker) post(ctx context.Context, server string, body []byte) ([]byte, error) {
	if !isHTTPURL(server) {
		return nil, unavailableError{errors.New("the OCSP server's URL must use http or https")}
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, server, bytes.NewReader(body))
	if err != nil {
		return nil, unavailableError{errors.New("the OCSP server's URL is invalid")}
	}
	req.Header.Set("Content-Type", "application/ocsp-request")

	resp, err := a.client.Do(req)
	if errors.Is(err, errRedirect) {
		return nil, errRedirect
	}
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			err = e.Err // drop url.Error's copy of the URL, because queryServers adds the URL
		}
		return nil, unavailableError{err}
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		err := fmt.Errorf("the OCSP server returned %s", resp.Status)
		if resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= http.StatusBadGateway { // an unknown issuer may cause a 500
			return nil, unavailableError{err}
		}
		return nil, err
	}

	der, err := io.ReadAll(io.LimitReader(resp.Body, maxOCSPResponseSize))
	if err != nil {
		return nil, unavailableError{err}
	}
	return der, nil
}

// verifyResponse parses and verifies an OCSP response. The response must be signed by the issuer or by one of the role's
// OCSP CAs. The issuer or an OCSP CA may also delegate signing to a responder.
func (r *ocspConfig) verifyResponse(der []byte, leaf, issuer *x509.Certificate) (ocspResult, error) {
	resp, included, err := parseOCSPResponse(der, leaf, issuer)
	if err != nil {
		return ocspResult{}, err
	}

	trusted := slices.Concat([]*x509.Certificate{issuer}, r.signers)
	if !slices.ContainsFunc(trusted, func(ca *x509.Certificate) bool { return isSignedFor(resp, ca, included) }) {
		return ocspResult{}, errors.New("the OCSP response is signed by a certificate that is not authorized to sign responses")
	}

	now := time.Now()
	hasExpired := !resp.NextUpdate.IsZero() && now.After(resp.NextUpdate.Add(clockSkew))
	switch {
	case resp.Status == ocsp.Revoked:
		// A revocation applies at any age, because an error could fail open.
	case resp.Status != ocsp.Good:
		return ocspResult{}, errors.New("the OCSP server does not know the certificate")
	case resp.ThisUpdate.After(now.Add(clockSkew)) || hasExpired:
		return ocspResult{}, errors.New("the OCSP response is out of date, or its thisUpdate time is in the future")
	case r.MaxAge > 0 && now.Sub(resp.ThisUpdate) > time.Duration(r.MaxAge)*time.Second:
		return ocspResult{}, errors.New("the OCSP response is older than ocsp_this_update_max_age")
	}

	v := ocspResult{resp.Status == ocsp.Revoked, resp.NextUpdate}
	if limit := resp.ThisUpdate.Add(time.Duration(r.MaxAge) * time.Second); r.MaxAge > 0 && limit.Before(v.expires) {
		v.expires = limit
	}
	return v, nil
}

// isSignedFor reports whether ca signed resp, or delegated that to the responder whose certificate resp includes.
func isSignedFor(resp *ocsp.Response, ca *x509.Certificate, included []*x509.Certificate) bool {
	if resp.CheckSignatureFrom(ca) == nil {
		return true
	}
	return slices.ContainsFunc(included, func(c *x509.Certificate) bool {
		return isDelegate(c, ca) && resp.CheckSignatureFrom(c) == nil
	})
}

// isDelegate reports whether ca authorizes responder to sign OCSP responses now.
func isDelegate(responder, ca *x509.Certificate) bool {
	if ca.CheckSignature(responder.SignatureAlgorithm, responder.RawTBSCertificate, responder.Signature) != nil {
		return false
	}

	now := time.Now()
	isCurrent := now.Add(clockSkew).After(responder.NotBefore) && now.Before(responder.NotAfter)
	return isCurrent && slices.Contains(responder.ExtKeyUsage, x509.ExtKeyUsageOCSPSigning)
}
