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

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	typeOCSP = "application/ocsp-response"
	maxOCSP  = 8 << 10 // bytes of a question
	// answersKept is how many signed answers are kept: an RSA key takes most of a millisecond for each.
	answersKept = 4096
)

// responder says of one certificate at a time whether it has been revoked: RFC 6960.
type responder struct {
	configs *configStore
	issuers *issuerStore
	keys    *keyStore

	mu   sync.Mutex
	made map[answerKey]madeAnswer
}

// answerKey is what an answer was made of, with the revocation: when any of it changes, it is made anew.
type answerKey struct {
	issuer, serial string
	hash           crypto.Hash
	config         uint64 // version
}

type madeAnswer struct {
	der     []byte
	until   time.Time
	revoked uint64 // version of the revocation
}

// kept is the answer that was made of k a short while ago; nil if there is none, or the certificate was revoked since. A version is had
// sooner than a value, but only that of a key that somebody has asked for lately.
func (h *responder) kept(ctx context.Context, v storage.View, k answerKey) ([]byte, error) {
	h.mu.Lock()
	a := h.made[k]
	h.mu.Unlock()
	if !time.Now().Before(a.until) {
		return nil, nil
	}
	if now, err := v.Version(ctx, revokedPrefix+k.serial); err != nil || now != a.revoked {
		return nil, err
	}
	return a.der, nil
}

// keep keeps an answer, and drops any other if there are too many.
func (h *responder) keep(k answerKey, a madeAnswer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.made == nil {
		h.made = map[answerKey]madeAnswer{}
	}
	for old := range h.made {
		if len(h.made) < answersKept {
			break
		}
		delete(h.made, old)
	}
	h.made[k] = a
}

// routes are the ways to ask, without a token. The server has the body of a POST come as the parameter request.
func (h *responder) routes() (all []engine.Route) {
	const help = "Check whether a certificate has been revoked, using OCSP (RFC 6960)."
	question := engine.Field{Name: "request", Required: true, Help: "The OCSP request, as base64-encoded DER. A POST may instead send the DER as its body, with Content-Type application/ocsp-request."}
	answer := engine.Stream(typeOCSP)
	for _, path := range []string{"ocsp", "unified-ocsp"} { // one cluster: both know of all revocations
		all = append(all,
			engine.Route{Path: path, Help: help, Public: true, Fields: []engine.Field{question}, Answers: engine.Answers{engine.Update: answer}, Write: h.respond},
			engine.Route{Path: path + "/{request...}", Help: help, Public: true, Fields: []engine.Field{question}, Answers: engine.Answers{engine.Read: answer}, Read: h.respond})
	}
	return all
}

// respond answers a question. What is wrong with it stands in the answer, as the RFC has it.
func (h *responder) respond(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	der, err := h.answer(ctx, req.Storage, req.Data.String("request"))
	if err != nil {
		return nil, err
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: typeOCSP, Body: der}}, nil
}

// parseQuestion reads a question in base64, of either alphabet, with or without padding.
func parseQuestion(text string) (*ocsp.Request, bool) {
	if len(text) > maxOCSP*4/3 {
		return nil, false
	}
	text = strings.NewReplacer("-", "+", "_", "/", " ", "+").Replace(strings.TrimRight(text, "="))
	der, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return nil, false
	}
	asked, err := ocsp.ParseRequest(der)
	return asked, err == nil && asked.SerialNumber.Sign() > 0 && asked.HashAlgorithm.Available()
}

func (h *responder) answer(ctx context.Context, v storage.View, question string) ([]byte, error) {
	asked, ok := parseQuestion(question)
	if !ok {
		return ocsp.MalformedRequestErrorResponse, nil
	}
	c, err := h.configs.settings(ctx, v)
	if err != nil {
		return nil, err
	}
	i, err := h.asked(ctx, v, c, asked)
	if err != nil {
		return nil, err
	}
	if i == nil || c.CRL.OCSPDisable {
		return ocsp.UnauthorizedErrorResponse, nil
	}
	is := answerKey{issuer: i.ID, serial: hex.EncodeToString(asked.SerialNumber.Bytes()), hash: asked.HashAlgorithm}
	if is.config, err = v.Version(ctx, configPlace); err != nil {
		return nil, err
	}
	if der, err := h.kept(ctx, v, is); err != nil || der != nil {
		return der, err
	}
	revoked, err := v.Get(ctx, revokedPrefix+is.serial)
	if err != nil {
		return nil, err
	}
	lives := c.CRL.ocspLives()
	der, err := h.sign(ctx, v, i, asked, revoked, lives)
	if err == nil && lives > 0 {
		h.keep(is, madeAnswer{der, time.Now().Add(lives / 20), revoked.Version})
	}
	return der, err
}

// sign has i say whether the certificate that is asked for was revoked, for as long as lives says.
func (h *responder) sign(ctx context.Context, v storage.View, i *issuer, asked *ocsp.Request, revoked storage.Entry, lives time.Duration) ([]byte, error) {
	k, err := h.keys.key(ctx, v, i.Key)
	if err != nil {
		return nil, err
	}
	now := time.Now().Truncate(time.Second)
	t := ocsp.Response{Status: ocsp.Good, SerialNumber: asked.SerialNumber, IssuerHash: asked.HashAlgorithm, ThisUpdate: now}
	if lives > 0 {
		t.NextUpdate = now.Add(lives)
	}
	if i.isRoot() { // web servers have the certificates of other issuers, for their clients, and look for the signer's among them
		t.Certificate = i.cert
	}
	var r revocation
	if revoked.Exists() {
		if err := json.Unmarshal(revoked.Value, &r); err != nil {
			return nil, fmt.Errorf("pki: decode a revocation: %w", err)
		}
	}
	if r.Authority == i.authority() {
		t.Status, t.RevokedAt = ocsp.Revoked, time.Unix(r.At, 0)
	}
	return ocsp.CreateResponse(i.cert, i.cert, t, k.Signer)
}

// asked is an issuer that can answer for the authority that a question names by hashes; nil if there is none.
func (h *responder) asked(ctx context.Context, v storage.View, c *config, asked *ocsp.Request) (*issuer, error) {
	for n := range c.Issuers {
		e := &c.Issuers[n]
		if e.Key == "" || c.key(e.Key) == nil || c.key(e.Key).Type == "ed25519" { // the library signs by RSA and ECDSA only
			continue
		}
		i, err := h.issuers.load(ctx, v, e)
		if err != nil {
			return nil, err
		}
		if slices.Contains(i.Usage, useOCSP) && string(asked.IssuerNameHash) == sum(asked.HashAlgorithm, i.cert.RawSubject) &&
			string(asked.IssuerKeyHash) == sum(asked.HashAlgorithm, keyBits(i.cert.RawSubjectPublicKeyInfo)) {
			return i, nil
		}
	}
	return nil, nil
}

func sum(by crypto.Hash, b []byte) string {
	h := by.New()
	h.Write(b)
	return string(h.Sum(nil))
}

// keyBits are the bits of a key without its algorithm.
func keyBits(info []byte) []byte {
	var key struct {
		Algorithm pkix.AlgorithmIdentifier
		Bits      asn1.BitString
	}
	if _, err := asn1.Unmarshal(info, &key); err != nil {
		return nil // of a parsed certificate, it cannot fail
	}
	return key.Bits.RightAlign()
}

// ocspLives is how long an answer is good for; 0: it does not say.
func (c *crlConfig) ocspLives() time.Duration {
	if c.OCSPExpiry != nil {
		return time.Duration(*c.OCSPExpiry) * time.Second
	}
	return ocspExpiry
}
