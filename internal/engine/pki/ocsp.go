package pki

import (
	"context"
	"crypto"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	typeOCSP       = "application/ocsp-response"
	maxOCSPRequest = 8 << 10 // in bytes
	// maxCachedResponses limits the cache of signed responses. They are cached because an RSA signature takes almost a millisecond.
	maxCachedResponses = 4096
)

// responder is the OCSP responder (RFC 6960). It reports the revocation status of one certificate per request.
type responder struct {
	configs *configStore
	issuers *issuerStore
	keys    *keyStore

	mu    sync.Mutex
	cache map[ocspCacheKey]cachedResponse
}

// ocspCacheKey holds everything that a response depends on, except for the revocation record.
type ocspCacheKey struct {
	issuer, serial string
	hash           crypto.Hash
	config         uint64 // version
}

type cachedResponse struct {
	der     []byte
	expires time.Time
	revoked uint64 // storage version of the revocation record
}

// cached returns nil if the response is missing or stale, or if the revocation record has changed since it was signed.
// It compares only the record's version, which is faster than reading a recently used record.
func (h *responder) cached(ctx context.Context, v storage.View, k ocspCacheKey) ([]byte, error) {
	h.mu.Lock()
	entry := h.cache[k]
	h.mu.Unlock()
	if !time.Now().Before(entry.expires) {
		return nil, nil
	}

	version, err := v.Version(ctx, revokedPrefix+k.serial)
	if err != nil {
		return nil, err
	}
	if version != entry.revoked {
		return nil, nil
	}
	return entry.der, nil
}

// addToCache evicts an arbitrary entry if the cache is full.
func (h *responder) addToCache(k ocspCacheKey, entry cachedResponse) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.cache == nil {
		h.cache = map[ocspCacheKey]cachedResponse{}
	}
	for old := range h.cache {
		if len(h.cache) < maxCachedResponses {
			break
		}
		delete(h.cache, old)
	}
	h.cache[k] = entry
}

// routes returns the OCSP routes, which need no token. For a POST, the handler receives the body in the "request" parameter.
func (h *responder) routes() (all []engine.Route) {
	const help = "Check whether a certificate has been revoked, using OCSP (RFC 6960)."
	request := engine.Field{
		Name:     "request",
		Required: true,
		Help: "The OCSP request, as base64-encoded DER. " +
			"A POST may instead send the DER as its body, with Content-Type application/ocsp-request.",
	}
	response := engine.Stream(typeOCSP)

	for _, path := range []string{"ocsp", "unified-ocsp"} { // there is only one cluster, so both paths cover all revocations
		all = append(all,
			engine.Route{
				Path:    path,
				Help:    help,
				Public:  true,
				Fields:  []engine.Field{request},
				Answers: engine.Answers{engine.Update: response},
				Write:   h.respond,
			},
			engine.Route{
				Path:    path + "/{request...}",
				Help:    help,
				Public:  true,
				Fields:  []engine.Field{request},
				Answers: engine.Answers{engine.Read: response},
				Read:    h.respond,
			})
	}
	return all
}

// respond reports an invalid request with an OCSP error response instead of an HTTP error (RFC 6960).
func (h *responder) respond(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	der, err := h.buildResponse(ctx, req.Storage, req.Data.String("request"))
	if err != nil {
		return nil, err
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: typeOCSP, Body: der}}, nil
}

// parseOCSPRequest accepts standard and URL-safe base64, with or without padding.
func parseOCSPRequest(text string) (*ocsp.Request, bool) {
	if len(text) > maxOCSPRequest*4/3 {
		return nil, false
	}

	text = strings.NewReplacer("-", "+", "_", "/", " ", "+").Replace(strings.TrimRight(text, "="))
	der, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return nil, false
	}

	request, err := ocsp.ParseRequest(der)
	if err != nil {
		return nil, false
	}
	return request, request.SerialNumber.Sign() > 0 && request.HashAlgorithm.Available()
}

func (h *responder) buildResponse(ctx context.Context, v storage.View, encoded string) ([]byte, error) {
	request, ok := parseOCSPRequest(encoded)
	if !ok {
		return ocsp.MalformedRequestErrorResponse, nil
	}

	c, err := h.configs.settings(ctx, v)
	if err != nil {
		return nil, err
	}
	i, err := h.findIssuer(ctx, v, c, request)
	if err != nil {
		return nil, err
	}
	if i == nil || c.CRL.OCSPDisable {
		return ocsp.UnauthorizedErrorResponse, nil
	}

	key := ocspCacheKey{issuer: i.ID, serial: hex.EncodeToString(request.SerialNumber.Bytes()), hash: request.HashAlgorithm}
	key.config, err = v.Version(ctx, configPlace)
	if err != nil {
		return nil, err
	}
	cached, err := h.cached(ctx, v, key)
	if err != nil {
		return nil, err
	}
	if cached != nil {
		return cached, nil
	}

	revoked, err := v.Get(ctx, revokedPrefix+key.serial)
	if err != nil {
		return nil, err
	}
	validity := c.CRL.ocspValidity()
	der, err := h.sign(ctx, v, i, request, revoked, validity)
	if err != nil {
		return nil, err
	}

	if validity > 0 {
		cacheFor := validity / 20 // a cached response has at least 95% of its validity left
		h.addToCache(key, cachedResponse{der: der, expires: time.Now().Add(cacheFor), revoked: revoked.Version})
	}
	return der, nil
}

// sign returns the requested certificate's status as an OCSP response, signed by the issuer i. A validity of 0 omits NextUpdate.
func (h *responder) sign(
	ctx context.Context, v storage.View, i *issuer, request *ocsp.Request, revoked storage.Entry, validity time.Duration,
) ([]byte, error) {
	k, err := h.keys.key(ctx, v, i.Key)
	if err != nil {
		return nil, err
	}

	now := time.Now().Truncate(time.Second)
	response := ocsp.Response{Status: ocsp.Good, SerialNumber: request.SerialNumber, IssuerHash: request.HashAlgorithm, ThisUpdate: now}
	if validity > 0 {
		response.NextUpdate = now.Add(validity)
	}
	if i.isRoot() { // attach the root's certificate: web servers look for the signer in their configured chain, which omits the root
		response.Certificate = i.cert
	}

	var r revocation
	if revoked.Exists() {
		if err := json.Unmarshal(revoked.Value, &r); err != nil {
			return nil, fmt.Errorf("pki: decode a revocation: %w", err)
		}
	}
	if r.Authority == i.authority() { // without a revocation, r.Authority is empty
		response.Status, response.RevokedAt = ocsp.Revoked, time.Unix(r.At, 0)
	}

	return ocsp.CreateResponse(i.cert, i.cert, response, k.Signer)
}

// findIssuer returns the issuer that matches the request's hashes and can sign OCSP responses, or nil.
func (h *responder) findIssuer(ctx context.Context, v storage.View, c *config, request *ocsp.Request) (*issuer, error) {
	for n := range c.Issuers {
		e := &c.Issuers[n]
		if e.Key == "" || c.key(e.Key) == nil || c.key(e.Key).Type == "ed25519" { // the ocsp package signs only with RSA and ECDSA
			continue
		}

		i, err := h.issuers.load(ctx, v, e)
		if err != nil {
			return nil, err
		}
		if slices.Contains(i.Usage, useOCSP) && i.matchesOCSPRequest(request) {
			return i, nil
		}
	}
	return nil, nil
}

func (i *issuer) matchesOCSPRequest(request *ocsp.Request) bool {
	return string(request.IssuerNameHash) == digest(request.HashAlgorithm, i.cert.RawSubject) &&
		string(request.IssuerKeyHash) == digest(request.HashAlgorithm, keyBits(i.cert.RawSubjectPublicKeyInfo))
}

func digest(hash crypto.Hash, b []byte) string {
	h := hash.New()
	h.Write(b)
	return string(h.Sum(nil))
}

// keyBits returns the public key bits of a SubjectPublicKeyInfo, without the algorithm.
func keyBits(info []byte) []byte {
	var key struct {
		Algorithm pkix.AlgorithmIdentifier
		Bits      asn1.BitString
	}
	if _, err := asn1.Unmarshal(info, &key); err != nil {
		return nil // unreachable, because info comes from a parsed certificate
	}
	return key.Bits.RightAlign()
}

// ocspValidity returns how long an OCSP response is valid. 0 means that responses have no expiry time.
func (c *crlConfig) ocspValidity() time.Duration {
	if c.OCSPExpiry != nil {
		return time.Duration(*c.OCSPExpiry) * time.Second
	}
	return ocspExpiry
}
