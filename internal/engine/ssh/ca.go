package ssh

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/usertext"
)

const caStorageKey = "authority"

// Terraform's provider matches the start of this error.
var errNoCA = engine.Invalidf("keys haven't been configured yet: write to config/ca first")

type caRequest struct {
	Generate  *bool  `json:"generate_signing_key" help:"Generate the CA key instead of importing private_key. Defaults to true unless a key is given."`
	Private   string `json:"private_key" help:"Private key of the CA, in ssh-keygen's format and without a passphrase."`
	Public    string `json:"public_key" help:"Public key of the CA, which may include a comment. Optional."`
	KeyType   string `json:"key_type" default:"ssh-rsa" help:"Type of key to generate: rsa, ec or ed25519. OpenSSH's names are also accepted."`
	KeyBits   int64  `json:"key_bits" help:"Key size in bits. RSA: 2048, 3072 or 4096 (default); EC: 256 (default), 384 or 521."`
	ManagedID string `json:"managed_key_id" help:"Not supported."`
	Managed   string `json:"managed_key_name" help:"Not supported."`
}

// authorityInfo is the public part of the CA.
type authorityInfo struct {
	Public string `json:"public_key" help:"Public key of the CA. Add it to the TrustedUserCAKeys file on hosts, or to known_hosts as a @cert-authority line."`
}

// caRecord is the stored form of the CA.
type caRecord struct {
	Private []byte `json:"private_key"` // PKCS #8
	authorityInfo
}

type certAuthority struct {
	ssh.AlgorithmSigner
	public string // the public key; if the caller supplied it, this is the caller's exact string
}

// Format implements fmt.Formatter, so that the key material is never printed.
func (a *certAuthority) Format(f fmt.State, _ rune) { io.WriteString(f, "[authority]") }

func decodeCA(b []byte) (*certAuthority, error) {
	var record caRecord
	if err := json.Unmarshal(b, &record); err != nil {
		return nil, err
	}
	defer clear(record.Private)

	key, err := x509.ParsePKCS8PrivateKey(record.Private)
	if err != nil {
		return nil, err
	}
	signer, err := ssh.NewSignerFromKey(key)
	if err != nil {
		return nil, err
	}
	return &certAuthority{signer.(ssh.AlgorithmSigner), record.Public}, nil
}

// loadCA returns the mount's CA, or errNoCA if none is configured.
func (b *backend) loadCA(ctx context.Context, v storage.View) (*certAuthority, error) {
	a, _, err := b.caCache.Get(ctx, v, caStorageKey, caStorageKey, decodeCA)
	if err != nil {
		return nil, fmt.Errorf("ssh: read the CA: %w", err)
	}
	if a == nil {
		return nil, errNoCA
	}
	return a, nil
}

// publicLine returns the public key with its type and a newline, so that hosts can append it to their trusted CA keys.
func (a *certAuthority) publicLine() []byte {
	if len(strings.Fields(a.public)) < 2 { // the key was imported as bare base64, without its type
		return ssh.MarshalAuthorizedKey(a.PublicKey())
	}
	return []byte(strings.TrimSpace(a.public) + "\n")
}

func (b *backend) caRoutes() []engine.Route {
	return []engine.Route{
		{
			Path:   "config/ca",
			Help:   "The CA key that signs certificates. The private key cannot be read back.",
			Fields: param.Fields[caRequest](),
			Answers: engine.Answers{
				engine.Read:   authorityInfo{},
				engine.Update: engine.Maybe{Data: authorityInfo{}},
				engine.Delete: engine.Nothing{},
			},
			Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
				a, err := b.loadCA(ctx, req.Storage)
				if err != nil {
					return nil, err
				}
				return &engine.Response{Data: authorityInfo{a.public}}, nil
			},
			Write: writeCA,
			Delete: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
				req.Storage.Delete(caStorageKey)
				return nil, nil
			},
		},
		{
			Path:    "public_key",
			Help:    "The CA's public key, as plain text. No token is required.",
			Public:  true,
			Answers: engine.Answers{engine.Read: engine.Stream("text/plain")},
			Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
				a, err := b.loadCA(ctx, req.Storage)
				if errors.Is(err, errNoCA) {
					return nil, engine.ErrNotFound
				}
				if err != nil {
					return nil, err
				}
				return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: "text/plain", Body: a.publicLine()}}, nil
			},
		},
	}
}

// writeCA refuses to overwrite a CA key, because hosts trust it. The client must delete the key first.
func writeCA(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[caRequest](req.Data)
	if err != nil {
		return nil, err
	}
	version, err := req.Storage.Version(ctx, caStorageKey)
	if err != nil {
		return nil, err
	}

	hasKey := in.Private != "" || in.Public != ""
	generate := !hasKey
	if in.Generate != nil {
		generate = *in.Generate
	}
	switch {
	case version != 0:
		return nil, engine.Invalidf("keys are already configured: to replace the CA, first make the hosts trust the new key. " +
			"Then delete config/ca and write it again")
	case in.ManagedID != "" || in.Managed != "":
		return nil, engine.Invalidf("managed keys are not supported: omit managed_key_name and managed_key_id")
	case generate && hasKey:
		return nil, engine.Invalidf("generate_signing_key=true cannot be combined with private_key or public_key: " +
			"set generate_signing_key=false, or omit the keys")
	case !generate && in.Private == "":
		return nil, engine.Invalidf("private_key is missing: provide it, or set generate_signing_key=true")
	}

	record := &caRecord{}
	if generate {
		err = record.generate(req, in)
	} else {
		err = record.importKey(in)
	}
	if err != nil {
		return nil, err
	}
	defer clear(record.Private)

	if err := storage.PutJSON(req.Storage, caStorageKey, record); err != nil {
		return nil, err
	}
	if in.Generate != nil && !generate { // an explicit generate_signing_key=false gets an empty response
		return nil, nil
	}
	return &engine.Response{Data: record.authorityInfo}, nil
}

func (r *caRecord) generate(req *engine.Request, in *caRequest) error {
	k, err := parseKeySpec(in.KeyType, in.KeyBits, 4096)
	if err != nil {
		return err
	}
	signer, err := k.generate(req)
	if err != nil {
		return err
	}
	return r.setKey(signer, "")
}

func (r *caRecord) importKey(in *caRequest) error {
	key, pemErr := usertext.PlainPEM(in.Private)
	parsed, err := ssh.ParseRawPrivateKey(key)
	if _, encrypted := errors.AsType[*ssh.PassphraseMissingError](err); encrypted || errors.Is(pemErr, usertext.ErrEncrypted) {
		return engine.Invalidf("private_key has a passphrase: " +
			"remove the passphrase from a copy of the key first (ssh-keygen -p -N '' -f FILE)")
	}

	if k, ok := parsed.(*ed25519.PrivateKey); ok {
		parsed = *k
	}
	signer, ok := parsed.(crypto.Signer)
	if err != nil || !ok {
		return engine.Invalidf("private_key could not be parsed: " +
			"it must be an RSA, ECDSA or Ed25519 key in ssh-keygen's format, of at most 16,384 bits")
	}
	return r.setKey(signer, unescapeNewlines(in.Public))
}

// unescapeNewlines undoes the \n escapes that shell scripts send. Multi-line input is returned unchanged.
func unescapeNewlines(text string) string {
	if strings.Contains(strings.TrimSpace(text), "\n") {
		return text
	}
	return strings.ReplaceAll(text, `\n`, "\n")
}

// setKey derives the public key from signer, unless the client sent a matching one.
func (r *caRecord) setKey(signer crypto.Signer, public string) error {
	derived, err := ssh.NewPublicKey(signer.Public())
	if err != nil {
		return engine.Invalidf("private_key has a type that SSH does not support: it must be RSA, ECDSA (P-256, P-384, P-521) or Ed25519")
	}

	r.Public = string(ssh.MarshalAuthorizedKey(derived))
	if strings.TrimSpace(public) != "" {
		supplied, err := parsePublicKey(public)
		if err != nil {
			return err
		}
		if string(supplied.Marshal()) != string(derived.Marshal()) {
			return engine.Invalidf("public_key does not match private_key: omit public_key, or provide the matching public key")
		}
		r.Public = public // store the caller's exact string; otherwise Terraform would detect a change and replace the CA
	}

	r.Private, err = x509.MarshalPKCS8PrivateKey(signer)
	if err != nil {
		return engine.Invalidf("private_key has an unsupported type: it must be RSA, ECDSA or Ed25519")
	}
	return nil
}
