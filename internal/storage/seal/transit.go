package seal

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Transit is a seal that is a key in the transit engine of another
// Vault-compatible server. Its client is net/http alone: it needs three calls of
// the API, and the CLI's client would bring its retries, rate limiter and
// environment into every server.
type Transit struct {
	config TransitConfig
	client *http.Client

	isMember atomic.Pointer[MemberCheck] // nil outside a node
}

// TransitConfig says where the key is.
type TransitConfig struct {
	Address        string // URL of the server
	Token          secret.Bytes
	KeyName        string
	MountPath      string
	Namespace      string      // "" is none
	DisableRenewal bool        // the token is somebody else's to renew
	TLS            *tls.Config // nil: the system's roots
}

const (
	transitTimeout = 10 * time.Second // of one call
	maxTransit     = 1 << 20          // bytes of an answer
)

// NewTransit makes the seal; it does not call the server yet.
func NewTransit(c TransitConfig) (*Transit, error) {
	u, err := url.Parse(c.Address)
	switch {
	case c.Address == "" || len(c.Token) == 0 || c.KeyName == "" || c.MountPath == "":
		return nil, errors.New("address, token, key_name and mount_path are required (or VAULT_ADDR, VAULT_TOKEN, VAULT_TRANSIT_SEAL_KEY_NAME and VAULT_TRANSIT_SEAL_MOUNT_PATH)")
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "":
		return nil, errors.New("address: must be a full URL, such as https://vault.example.com:8200")
	}
	c.Address, c.MountPath = strings.TrimSuffix(c.Address, "/"), strings.Trim(c.MountPath, "/")
	transport := &http.Transport{TLSClientConfig: c.TLS, Proxy: http.ProxyFromEnvironment, MaxIdleConns: 1, IdleConnTimeout: time.Minute}
	return &Transit{config: c, client: &http.Client{Timeout: transitTimeout, Transport: reconnect.New(transport), CheckRedirect: follow}}, nil
}

// follow goes where a standby sends its clients, but takes the token out of TLS for nobody.
func follow(to *http.Request, via []*http.Request) error {
	if len(via) > 3 || via[0].URL.Scheme == "https" && to.URL.Scheme != "https" {
		return errRedirect
	}
	return nil
}

// Type implements Auto.
func (t *Transit) Type() string { return "transit" }

// Wrap implements Seal.
func (t *Transit) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	var out struct {
		Data struct {
			Ciphertext string `json:"ciphertext"`
		} `json:"data"`
	}
	plain := base64.StdEncoding.EncodeToString(key)
	if err := t.call(ctx, t.keyPath("encrypt"), map[string]string{"plaintext": plain}, &out); err != nil {
		return nil, fmt.Errorf("seal: transit: encrypt: %w", err)
	}
	if _, ok := transitVersion([]byte(out.Data.Ciphertext)); !ok {
		return nil, fmt.Errorf("seal: transit: encrypt: %w: the response has no ciphertext; check address and mount_path", ErrBadResponse)
	}
	return []byte(out.Data.Ciphertext), nil
}

// Unwrap implements Seal. The server's 400 is secret.ErrOpen.
func (t *Transit) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	if _, ok := transitVersion(wrapped); !ok {
		return nil, errDamaged
	}
	var out struct {
		Data struct {
			Plaintext []byte `json:"plaintext"`
		} `json:"data"`
	}
	err := t.call(ctx, t.keyPath("decrypt"), map[string]string{"ciphertext": string(wrapped)}, &out)
	switch {
	case err != nil:
		return nil, fmt.Errorf("seal: transit: decrypt: %w", decryptError(err))
	case len(out.Data.Plaintext) == 0:
		return nil, fmt.Errorf("seal: transit: decrypt: %w: the response has no plaintext; check address and mount_path", ErrBadResponse)
	}
	return out.Data.Plaintext, nil
}

// CheckKey finds out whether the key exists, by decrypting a made-up ciphertext. Wrap would create the key if its token may.
func (t *Transit) CheckKey(ctx context.Context) error {
	return t.checkKeyWith(ctx, []byte("vault:v1:"+base64.StdEncoding.EncodeToString(make([]byte, 64))))
}

func (t *Transit) checkKeyWith(ctx context.Context, ciphertext []byte) error {
	key, err := t.Unwrap(ctx, ciphertext)
	clear(key)
	if errors.Is(err, secret.ErrOpen) && !errors.Is(err, ErrNoKey) {
		return nil
	}
	return err
}

// Stale implements Auto: it encrypts zeros to learn the key's newest version.
func (t *Transit) Stale(ctx context.Context, wrapped []byte) (bool, error) {
	have, ok := transitVersion(wrapped)
	if !ok {
		return false, errDamaged
	}
	ctx, cancel := context.WithTimeout(ctx, transitTimeout)
	defer cancel()

	// With an RSA key, Vault responds to a made-up ciphertext with status 500.
	if err := t.checkKeyWith(ctx, wrapped); err != nil {
		return false, err
	}
	sample, err := t.Wrap(ctx, make([]byte, secret.KeySize))
	if err != nil {
		return false, err
	}
	newest, _ := transitVersion(sample)
	return newest != have, nil
}

// transitVersion is the N of "vault:vN:…", which names the key's version.
func transitVersion(ciphertext []byte) (string, bool) {
	parts := strings.SplitN(string(ciphertext), ":", 3)
	if len(parts) != 3 || !strings.HasPrefix(parts[1], "v") || parts[2] == "" {
		return "", false
	}
	return parts[1], true
}

// Renew keeps the token alive until ctx ends; report is told what goes wrong and
// is retried. A token that cannot be renewed is somebody else's to replace.
func (t *Transit) Renew(ctx context.Context, report func(error)) {
	if t.config.DisableRenewal {
		return
	}

	var wait time.Duration
	failures := 0
	for timing.Sleep(ctx, wait) {
		var out struct {
			Auth struct {
				Duration  int64 `json:"lease_duration"` // seconds
				Renewable bool  `json:"renewable"`
			} `json:"auth"`
		}
		err := t.call(ctx, "auth/token/renew-self", map[string]string{}, &out)
		var answer *transitError
		switch {
		case ctx.Err() != nil:
			return
		case errors.As(err, &answer) && answer.status == http.StatusBadRequest: // a root token, or one made not renewable
			report(errors.New("the token cannot be renewed; replace it before it expires: " + answer.Error()))
			return
		case err != nil:
			report(fmt.Errorf("failed to renew the token (will retry): %w", err))
			wait = timing.Backoff(failures, time.Second, time.Minute)
			failures++
			continue
		case !out.Auth.Renewable || out.Auth.Duration <= 0:
			return
		}

		failures = 0
		wait = max(time.Duration(out.Auth.Duration)*time.Second/2, time.Second)
	}
}

func (t *Transit) keyPath(operation string) string {
	return t.config.MountPath + "/" + operation + "/" + url.PathEscape(t.config.KeyName)
}

// call posts in to path and decodes the response into out.
func (t *Transit) call(ctx context.Context, path string, in map[string]string, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, t.config.Address+"/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Vault-Request", "true")
	req.Header.Set("X-Vault-Token", string(t.config.Token))
	if t.config.Namespace != "" {
		req.Header.Set("X-Vault-Namespace", t.config.Namespace)
	}
	resp, err := t.client.Do(req)
	if err != nil {
		return transportError(err)
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(io.LimitReader(resp.Body, maxTransit))
	defer clear(response)
	switch {
	case err != nil:
		return transportError(err)
	case resp.StatusCode != http.StatusOK:
		return newTransitError(resp.StatusCode, response, string(t.config.Token), in["plaintext"]).explain()
	case json.Unmarshal(response, out) != nil:
		return fmt.Errorf("%w: %s", ErrBadResponse, checkAddress)
	}
	return nil
}
