// Package cloudtest runs stand-ins for Google Cloud KMS, Azure Key Vault and their identity providers on loopback.
// They follow the clouds' API references, and share no code with the seals.
package cloudtest

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Fault is a way in which a service fails.
type Fault string

// The faults. Slow never responds.
const (
	None        Fault = ""
	Unreachable Fault = "unreachable"
	Slow        Fault = "slow"
	Overloaded  Fault = "overloaded"
	Refuses     Fault = "refuses"
	Garbage     Fault = "garbage" // echoes the request, credentials included
	Empty       Fault = "empty"
	Huge        Fault = "huge"
	Redirect    Fault = "redirect"
	Corrupt     Fault = "corrupt" // well-formed, with one wrong bit in the result
	Deleted     Fault = "deleted"
	Disabled    Fault = "disabled"
)

// PodToken is the projected service account token that both identity providers trust.
const PodToken = "token-of-the-pod-1f8c2a7d"

// Cloud is both clouds. Each has the keys "unseal" and "other".
type Cloud struct {
	URL       string            // of the key services and identity providers
	Metadata  string            // URL of the metadata servers
	CAFile    string            // verifies URL
	TokenFile string            // has PodToken
	Transport http.RoundTripper // trusts URL, and dials only these two servers

	t       testing.TB
	account *rsa.PrivateKey // of the service account, and of the client certificate

	mu           sync.Mutex // held during a request
	fault, login Fault
	keys         map[string][]*version
	tokens       map[string]string // audience by token
	logins       []string
	denied       string
}

type version struct {
	rsa      *rsa.PrivateKey // Azure's; Google's keys are derived from their names
	disabled bool
}

// New starts the stand-ins until the test ends.
func New(t testing.TB) *Cloud {
	t.Helper()
	c := &Cloud{t: t, account: newRSA(t), keys: map[string][]*version{}, tokens: map[string]string{}}
	c.Rotate("unseal")
	c.Rotate("other")
	api, metadata := httptest.NewUnstartedServer(c), httptest.NewUnstartedServer(c)
	c.URL, c.Metadata = "https://"+api.Listener.Addr().String(), "http://"+metadata.Listener.Addr().String()
	api.StartTLS()
	metadata.Start()
	for _, s := range []*httptest.Server{api, metadata} {
		t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	}
	transport := api.Client().Transport.(*http.Transport).Clone()
	transport.DisableKeepAlives = true
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if "https://"+address != c.URL && "http://"+address != c.Metadata {
			return nil, fmt.Errorf("cloudtest: %s is not a stand-in", address)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	c.Transport = transport
	c.CAFile = c.File(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})))
	c.TokenFile = c.File(PodToken)
	return c
}

// Env points a process's CA certificates, identity provider and metadata servers at the stand-ins.
func (c *Cloud) Env() []string {
	return []string{
		"SSL_CERT_FILE=" + c.CAFile, "AZURE_AUTHORITY_HOST=" + c.URL,
		"GCE_METADATA_HOST=" + strings.TrimPrefix(c.Metadata, "http://"),
		"IDENTITY_ENDPOINT=" + c.Metadata + "/msi/token", "IDENTITY_HEADER=" + identityHeader,
	}
}

// Setenv applies Env to this process.
func (c *Cloud) Setenv() {
	for _, variable := range c.Env() {
		name, value, _ := strings.Cut(variable, "=")
		c.t.Setenv(name, value)
	}
}

// File returns the path of a new temporary file.
func (c *Cloud) File(content string) string {
	c.t.Helper()
	path := filepath.Join(c.t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return path
}

func (c *Cloud) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// Fail sets the fault of the key services.
func (c *Cloud) Fail(f Fault) { c.locked(func() { c.fault = f }) }

// FailLogin sets the fault of the identity providers, and revokes all access tokens.
func (c *Cloud) FailLogin(f Fault) { c.locked(func() { c.login = f; clear(c.tokens) }) }

// Deny takes away the permission for one operation, such as decrypt or unwrapkey.
func (c *Cloud) Deny(operation string) { c.locked(func() { c.denied = operation }) }

// Rotate adds a version to a key, which becomes the current one.
func (c *Cloud) Rotate(key string) { c.Import(key, newRSA(c.t)) }

// Import is Rotate with given key material for Azure.
func (c *Cloud) Import(key string, material *rsa.PrivateKey) {
	c.locked(func() { c.keys[key] = append(c.keys[key], &version{rsa: material}) })
}

// Disable disables one version of a key. The first is 1.
func (c *Cloud) Disable(key string, n int) { c.locked(func() { c.keys[key][n-1].disabled = true }) }

// Logins lists the method of each successful login.
func (c *Cloud) Logins() (methods string) {
	c.locked(func() { methods = strings.Join(c.logins, ", ") })
	return methods
}

// ServeHTTP implements all services.
func (c *Cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	service, login := c.googleLogin, false
	switch p := r.URL.Path; {
	case strings.HasPrefix(p, "/v1/projects/"):
		service = c.cloudKMS
	case strings.HasPrefix(p, "/keys/"):
		service = c.keyVault
	case strings.HasPrefix(p, "/"+Tenant+"/"), p == "/msi/token":
		service, login = c.azureLogin, true
	default:
		login = true
	}
	var fault Fault
	c.locked(func() {
		if fault = c.fault; login {
			fault = c.login
		}
	})
	if !breakResponse(w, r, fault) {
		c.locked(func() {
			w.Header().Set("Content-Type", "application/json")
			status, body := service(w.Header(), r)
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(body)
		})
	}
}

// breakResponse handles the faults that are the same for all services.
func breakResponse(w http.ResponseWriter, r *http.Request, fault Fault) bool {
	switch fault {
	case Unreachable:
		panic(http.ErrAbortHandler)
	case Slow:
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	case Overloaded:
		http.Error(w, "try again later", http.StatusTooManyRequests)
	case Garbage:
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "<html>%v %s", r.Header, body)
	case Empty:
		fmt.Fprint(w, "{}")
	case Huge:
		fmt.Fprint(w, strings.Repeat(" ", 2<<20)+"{}")
	case Redirect:
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	default:
		return false
	}
	return true
}

type object = map[string]any

// issue returns a new access token.
func (c *Cloud) issue(method, audience string) string {
	token := "access-token-" + rand.Text()
	c.tokens[token], c.logins = audience, append(c.logins, method)
	return token
}

func bearer(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// claims returns the claims of a JWT that the account's key has signed with RS256 or PS256, and otherwise nil.
func (c *Cloud) claims(jwt string) (claims object) {
	parts := strings.Split(jwt, ".")
	if len(parts) != 3 {
		return nil
	}
	digest := sha256.Sum256([]byte(parts[0] + "." + parts[1]))
	payload, _ := base64.RawURLEncoding.DecodeString(parts[1])
	signature, _ := base64.RawURLEncoding.DecodeString(parts[2])
	if key := &c.account.PublicKey; rsa.VerifyPKCS1v15(key, crypto.SHA256, digest[:], signature) == nil || rsa.VerifyPSS(key, crypto.SHA256, digest[:], signature, nil) == nil {
		_ = json.Unmarshal(payload, &claims)
	}
	return claims
}

// result applies the fault Corrupt.
func (c *Cloud) result(b []byte) []byte {
	if c.fault == Corrupt {
		b[len(b)-1] ^= 1
	}
	return b
}

func newRSA(t testing.TB) *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	return key
}
