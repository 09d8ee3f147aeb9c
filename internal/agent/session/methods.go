package session

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/usertext"
)

// authMethod logs in with one type of credentials. It caches the credentials, so it can log in again after the credential files
// are deleted.
type authMethod interface {
	login(ctx context.Context, client *api.Client) (*api.Secret, error)
	changed() bool               // reports whether the credentials differ from those of the last login
	pollInterval() time.Duration // how often to call changed; 0 means never
}

func newAuthMethod(c *config.Config, logger hclog.Logger) authMethod {
	m := &c.Auth.Method
	switch cfg := m.Way.(type) {
	case *config.JWT:
		return &fileLogin{
			method: m,
			file:   credential{CredentialFile: cfg.File, logger: logger},
			body: func(jwt string) (string, map[string]any) {
				return "login", map[string]any{"role": cfg.Role, "jwt": jwt}
			},
		}
	case *config.SuppliedJWT:
		return &suppliedJWT{m, cfg}
	case *config.Password:
		return &fileLogin{
			method: m,
			file:   credential{CredentialFile: cfg.File, logger: logger},
			body: func(password string) (string, map[string]any) {
				return "login/" + cfg.Username, map[string]any{"password": password}
			},
		}
	case *config.AppRole:
		return &appRole{
			method:       m,
			wrappingPath: cfg.Wrapped,
			role:         credential{CredentialFile: config.CredentialFile{Path: cfg.RoleID}, logger: logger},
			secret:       credential{CredentialFile: cfg.SecretID, logger: logger},
		}
	case *config.Cert:
		return &cert{method: m, Cert: *cfg, server: c.Server}
	case *config.TokenFile:
		return &tokenFile{m, credential{Path: cfg.Path, logger: logger}}
	}
	panic("the configuration contains an unimplemented auth method")
}

// markCredentialsSeen marks the current credentials as already used. Call it when the session reuses a previous agent's token.
func markCredentialsSeen(m authMethod) {
	switch m := m.(type) {
	case *fileLogin:
		_, _ = m.file.read() // ignore the error: the file may have been deleted
	case *appRole:
		_, _ = m.role.read()
	case *cert:
		m.lastCertificate = m.readCertificate()
	}
}

// inheritCredentials copies the cached credentials of previous, which must have the same configuration as m.
func inheritCredentials(m, previous authMethod) {
	switch m := m.(type) {
	case *fileLogin:
		m.file = previous.(*fileLogin).file
	case *tokenFile:
		m.file = previous.(*tokenFile).file
	case *appRole:
		*m = *previous.(*appRole)
	case *cert:
		m.lastCertificate = previous.(*cert).lastCertificate // do not copy the client: the server address or the TLS files may have changed
	}
}

// credential is the content of a file, cached so that it survives the file's deletion.
type credential struct {
	config.CredentialFile
	logger hclog.Logger
	value  string
}

// read returns the content of the file, or the cached content if the file is missing or empty.
func (c *credential) read() (string, error) {
	content, err := os.ReadFile(c.Path)
	if errors.Is(err, fs.ErrNotExist) && c.value != "" {
		return c.value, nil
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the credential file: %w", err)
	}

	text, err := usertext.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", c.Path, err)
	}
	text = strings.TrimSpace(text)
	if text == "" {
		if c.value != "" {
			return c.value, nil // the file may be empty because it is being rewritten
		}
		return "", fmt.Errorf("%s is empty", c.Path)
	}

	c.value = text
	return text, nil
}

// removeAfterLogin deletes the file if c.Remove is set. It is called only after the login. If the agent exits before logging in, the
// file is still there for the next start.
func (c *credential) removeAfterLogin() {
	if !c.Remove || c.mayBeRewritten() {
		return
	}

	path := c.Path
	if c.FollowLinks {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			path = target
		}
	}

	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.logger.Warn("failed to remove the credential file", "error", err)
	}
}

// mayBeRewritten reports whether the file may hold an unused credential. An empty file may be about to receive one.
func (c *credential) mayBeRewritten() bool {
	if info, err := os.Stat(c.Path); err != nil || !info.Mode().IsRegular() {
		return false // reading a named pipe again would block
	}

	uncached := credential{CredentialFile: c.CredentialFile}
	current, err := uncached.read()
	return err != nil || current != c.value
}

func (c *credential) changed() bool {
	cached := c.value
	current, err := c.read()
	c.value = cached // undo read's caching, so that the change is reported until the next login
	return err == nil && current != cached
}

// requireToken checks that a response contains a token, which may be wrapped.
func requireToken(secret *api.Secret, err error) (*api.Secret, error) {
	if err != nil {
		return nil, err
	}
	hasToken := secret != nil && secret.Auth != nil && secret.Auth.ClientToken != ""
	isWrapped := secret != nil && secret.WrapInfo != nil
	if !hasToken && !isWrapped {
		return nil, errors.New("the login response contains no token")
	}
	return secret, nil
}

func sendLogin(ctx context.Context, client *api.Client, m *config.Method, path string, body map[string]any) (*api.Secret, error) {
	client, err := remote.CloneWith(client, m.Namespace, "")
	if err != nil {
		return nil, err
	}
	if m.WrapTTL > 0 {
		client.SetWrappingLookupFunc(func(string, string) string { return m.WrapTTL.String() })
	}

	var raw bytes.Buffer // api.SecretAuth omits num_uses
	client = client.WithResponseCallbacks(func(r *api.Response) {
		r.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(r.Body, &raw), r.Body}
	})

	secret, err := requireToken(client.Logical().WriteWithContext(ctx, m.Mount+"/"+path, body))
	if err != nil {
		return nil, err
	}

	var response struct {
		Auth struct {
			NumUses json.Number `json:"num_uses"`
		} `json:"auth"`
	}
	if err := json.Unmarshal(raw.Bytes(), &response); err == nil && response.Auth.NumUses == "0" {
		secret.Data = map[string]any{unlimitedUses: true}
	}
	return secret, nil
}

// unlimitedUses is the key in a login response's Data that is true if the token has no use limit.
const unlimitedUses = "unlimited_uses"

// fileLogin logs in with the content of one file.
type fileLogin struct {
	method *config.Method
	file   credential
	body   func(content string) (path string, body map[string]any)
}

func (m *fileLogin) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	content, err := m.file.read()
	if err != nil {
		return nil, err
	}

	path, body := m.body(content)
	secret, err := sendLogin(ctx, client, m.method, path, body)
	if err != nil {
		return nil, err
	}

	m.file.removeAfterLogin()
	return secret, nil
}

func (m *fileLogin) changed() bool               { return m.file.changed() }
func (m *fileLogin) pollInterval() time.Duration { return m.file.Period() }

type suppliedJWT struct {
	method *config.Method
	*config.SuppliedJWT
}

func (m *suppliedJWT) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	jwt, err := m.Token(ctx)
	if err != nil {
		return nil, err
	}
	return sendLogin(ctx, client, m.method, "login", map[string]any{"role": m.Role, "jwt": jwt})
}

func (m *suppliedJWT) changed() bool               { return false }
func (m *suppliedJWT) pollInterval() time.Duration { return 0 }

// appRole logs in with a role ID and a secret ID, which may be response-wrapped.
type appRole struct {
	method                  *config.Method
	role, secret            credential
	wrappingPath            string
	wrappingToken, secretID string // the wrapping token that was last unwrapped, and the secret ID it contained
}

func (m *appRole) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	role, err := m.role.read()
	if err != nil {
		return nil, err
	}

	body := map[string]any{"role_id": role}
	if m.secret.Path != "" {
		id, err := m.secret.read()
		if err != nil {
			return nil, err
		}
		if m.wrappingPath != "" {
			id, err = m.unwrap(ctx, client, id)
			if err != nil {
				return nil, err
			}
		}
		body["secret_id"] = id
	}

	secret, err := sendLogin(ctx, client, m.method, "login", body)
	if err != nil {
		return nil, err
	}

	if m.secret.Path != "" {
		m.secret.removeAfterLogin()
	}
	return secret, nil
}

// unwrap unwraps a token once and caches the secret ID. It rejects a wrapping token with an unexpected creation path, because
// someone may have unwrapped the secret ID and wrapped it again.
func (m *appRole) unwrap(ctx context.Context, client *api.Client, token string) (string, error) {
	if token == m.wrappingToken {
		return m.secretID, nil
	}

	client, err := remote.CloneWith(client, m.method.Namespace, token)
	if err != nil {
		return "", err
	}

	info, err := client.Logical().WriteWithContext(ctx, "sys/wrapping/lookup", map[string]any{"token": token})
	if err != nil {
		return "", fmt.Errorf("cannot unwrap the secret ID: %w", err)
	}
	if info == nil || info.Data["creation_path"] != m.wrappingPath {
		return "", fmt.Errorf("the wrapped secret ID's creation path is not %s: someone may have intercepted it; generate a new secret ID",
			m.wrappingPath)
	}

	secret, err := client.Logical().UnwrapWithContext(ctx, token)
	if err != nil {
		return "", fmt.Errorf("cannot unwrap the secret ID: %w", err)
	}

	id := ""
	if secret != nil {
		id, _ = secret.Data["secret_id"].(string)
	}
	if id == "" {
		return "", errors.New("the wrapped response contains no secret_id")
	}

	m.wrappingToken, m.secretID = token, id
	return id, nil
}

// changed checks only the role ID. A new secret ID must not trigger a login: it may be single-use, and the agent needs it when
// the current token expires.
func (m *appRole) changed() bool               { return m.role.changed() }
func (m *appRole) pollInterval() time.Duration { return 0 }

type cert struct {
	method *config.Method
	config.Cert
	server          config.Server
	client          *api.Client
	lastCertificate string
}

func (m *cert) login(ctx context.Context, _ *api.Client) (*api.Secret, error) {
	if m.client == nil || m.Reload {
		server := m.server
		if m.ClientCert != "" {
			server.ClientCert, server.ClientKey = m.ClientCert, m.ClientKey
		}
		if m.CACert != "" {
			server.CACert, server.CAPath = m.CACert, ""
		}
		if server.ClientCert == "" {
			return nil, errors.New("there is no certificate to log in with: set client_cert and client_key in the method's config block")
		}

		client, err := remote.New(server, "auto-auth")
		if err != nil {
			return nil, err
		}
		m.client = client
		m.lastCertificate = m.readCertificate()
	}

	body := map[string]any{}
	if m.Role != "" {
		body["name"] = m.Role
	}
	return sendLogin(ctx, m.client, m.method, "login", body)
}

// readCertificate returns the content of the certificate file, which is not secret.
func (m *cert) readCertificate() string {
	path := m.ClientCert
	if path == "" {
		path = m.server.ClientCert
	}
	text, _ := os.ReadFile(path)
	return string(text)
}

func (m *cert) changed() bool {
	now := m.readCertificate()
	return m.Reload && now != "" && now != m.lastCertificate
}

func (m *cert) pollInterval() time.Duration { return m.Every }

type tokenFile struct {
	method *config.Method
	file   credential
}

func (m *tokenFile) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	token, err := m.file.read()
	if err != nil {
		return nil, err
	}
	client, err = remote.CloneWith(client, m.method.Namespace, token)
	if err != nil {
		return nil, err
	}

	secret, err := client.Auth().Token().LookupSelfWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("the token in %s is not valid: %w", m.file.Path, err)
	}

	ttl, err := secret.TokenTTL()
	if err != nil {
		return nil, err
	}
	renewable, err := secret.TokenIsRenewable()
	if err != nil {
		return nil, err
	}
	policies, err := secret.TokenPolicies()
	if err != nil {
		return nil, err
	}

	return &api.Secret{
		Auth: &api.SecretAuth{ClientToken: token, LeaseDuration: int(ttl.Seconds()), Renewable: renewable, Policies: policies},
		Data: map[string]any{unlimitedUses: secret.Data["num_uses"] == json.Number("0")},
	}, nil
}

func (m *tokenFile) changed() bool               { return m.file.changed() }
func (m *tokenFile) pollInterval() time.Duration { return time.Second }
