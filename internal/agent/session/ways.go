package session

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/usertext"
)

// way is how a method logs in. It remembers what it has read, so that files may go.
type way interface {
	login(ctx context.Context, client *api.Client) (*api.Secret, error)
	changed() bool         // there are other credentials than those of the last login
	period() time.Duration // between two looks whether they have; 0: never
}

func newWay(c *config.Config, logger hclog.Logger) way {
	m := &c.Auth.Method
	switch w := m.Way.(type) {
	case *config.JWT:
		return &fileLogin{method: m, file: credential{CredentialFile: w.File, logger: logger}, body: func(jwt string) (string, map[string]any) {
			return "login", map[string]any{"role": w.Role, "jwt": jwt}
		}}
	case *config.Given:
		return &given{m, w}
	case *config.Password:
		return &fileLogin{method: m, file: credential{CredentialFile: w.File, logger: logger}, body: func(password string) (string, map[string]any) {
			return "login/" + w.Username, map[string]any{"password": password}
		}}
	case *config.AppRole:
		return &appRole{
			method: m, wrapped: w.Wrapped,
			role:   credential{CredentialFile: config.CredentialFile{Path: w.RoleID}, logger: logger},
			secret: credential{CredentialFile: w.SecretID, logger: logger},
		}
	case *config.Cert:
		return &cert{method: m, Cert: *w, server: c.Server}
	case *config.TokenFile:
		return &tokenFile{m, credential{CredentialFile: config.CredentialFile{Path: w.Path}, logger: logger}}
	}
	panic("config let a method through that has no way to log in")
}

// note has w take the credentials that are there for those of the last login, which an agent before this one has sent.
func note(w way) {
	switch w := w.(type) {
	case *fileLogin:
		_, _ = w.file.read() // none is right too
	case *appRole:
		_, _ = w.role.read()
	case *cert:
		w.seen = w.print()
	}
}

// inheritCredentials copies what before has read to w. Both have the same configuration.
func inheritCredentials(w, before way) {
	switch w := w.(type) {
	case *fileLogin:
		w.file = before.(*fileLogin).file
	case *tokenFile:
		w.file = before.(*tokenFile).file
	case *appRole:
		*w = *before.(*appRole)
	case *cert:
		w.seen = before.(*cert).seen // not its client: the server or the files may have changed
	}
}

// credential is the text of a file, remembered when the file goes.
type credential struct {
	config.CredentialFile
	logger hclog.Logger
	value  string
}

// read gives what the file has now, or had.
func (c *credential) read() (string, error) {
	content, err := os.ReadFile(c.Path)
	if errors.Is(err, fs.ErrNotExist) && c.value != "" {
		return c.value, nil
	}
	if err != nil {
		return "", fmt.Errorf("the login's file cannot be read: %w", err)
	}
	text, err := usertext.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", c.Path, err)
	}
	if text = strings.TrimSpace(text); text == "" {
		if c.value != "" {
			return c.value, nil // something is writing it
		}
		return "", fmt.Errorf("%s is empty", c.Path)
	}
	c.value = text
	return text, nil
}

// used removes the file, if it is to go. That comes after the login: an agent that ended before would have lost it.
func (c *credential) used() {
	if !c.Remove {
		return
	}
	path := c.Path
	if c.FollowLinks {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			path = target
		}
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.logger.Warn("the login's file cannot be removed", "error", err)
	}
}

func (c *credential) changed() bool {
	before := c.value
	now, err := c.read()
	c.value = before
	return err == nil && now != before
}

// grant checks that an answer holds a token, or a wrapped one.
func grant(secret *api.Secret, err error) (*api.Secret, error) {
	if err != nil {
		return nil, err
	}
	if secret == nil || secret.WrapInfo == nil && (secret.Auth == nil || secret.Auth.ClientToken == "") {
		return nil, errors.New("the server answered without a token")
	}
	return secret, nil
}

// send writes the body of a login to a path below the method's mount.
func send(ctx context.Context, client *api.Client, m *config.Method, path string, body map[string]any) (*api.Secret, error) {
	client, err := remote.As(client, m.Namespace, "")
	if err != nil {
		return nil, err
	}
	if m.WrapTTL > 0 {
		client.SetWrappingLookupFunc(func(string, string) string { return m.WrapTTL.String() })
	}
	return grant(client.Logical().WriteWithContext(ctx, m.Mount+"/"+path, body))
}

// fileLogin sends what one file holds.
type fileLogin struct {
	method *config.Method
	file   credential
	body   func(content string) (path string, body map[string]any)
}

func (w *fileLogin) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	content, err := w.file.read()
	if err != nil {
		return nil, err
	}
	path, body := w.body(content)
	secret, err := send(ctx, client, w.method, path, body)
	if err == nil {
		w.file.used()
	}
	return secret, err
}

func (w *fileLogin) changed() bool         { return w.file.changed() }
func (w *fileLogin) period() time.Duration { return w.file.Period() }

// given sends a token that this process has.
type given struct {
	method *config.Method
	*config.Given
}

func (w *given) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	jwt, err := w.Token(ctx)
	if err != nil {
		return nil, err
	}
	return send(ctx, client, w.method, "login", map[string]any{"role": w.Role, "jwt": jwt})
}

func (w *given) changed() bool         { return false }
func (w *given) period() time.Duration { return 0 }

// appRole sends a role id and a secret id, which may come wrapped.
type appRole struct {
	method       *config.Method
	role, secret credential
	wrapped      string
	opened, id   string // the wrapping token, and what was in it
}

func (w *appRole) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	role, err := w.role.read()
	if err != nil {
		return nil, err
	}
	body := map[string]any{"role_id": role}
	if w.secret.Path != "" {
		id, err := w.secret.read()
		if err == nil && w.wrapped != "" {
			id, err = w.unwrap(ctx, client, id)
		}
		if err != nil {
			return nil, err
		}
		body["secret_id"] = id
	}
	secret, err := send(ctx, client, w.method, "login", body)
	if err == nil && w.secret.Path != "" {
		w.secret.used()
	}
	return secret, err
}

// unwrap opens a wrapping token once, and remembers what was in it. A token that was made elsewhere was opened by somebody else and wrapped again.
func (w *appRole) unwrap(ctx context.Context, client *api.Client, token string) (string, error) {
	if token == w.opened {
		return w.id, nil
	}
	client, err := remote.As(client, w.method.Namespace, token)
	if err != nil {
		return "", err
	}
	about, err := client.Logical().WriteWithContext(ctx, "sys/wrapping/lookup", map[string]any{"token": token})
	if err != nil {
		return "", fmt.Errorf("the wrapped secret id cannot be opened: %w", err)
	}
	if about == nil || about.Data["creation_path"] != w.wrapped {
		return "", fmt.Errorf("the wrapped secret id was not made by %s: somebody may have read it; make a new one", w.wrapped)
	}
	secret, err := client.Logical().UnwrapWithContext(ctx, token)
	if err != nil {
		return "", fmt.Errorf("the wrapped secret id cannot be opened: %w", err)
	}
	id := ""
	if secret != nil {
		id, _ = secret.Data["secret_id"].(string)
	}
	if id == "" {
		return "", errors.New("the wrapped answer holds no secret_id")
	}
	w.opened, w.id = token, id
	return id, nil
}

// changed looks at the role ID only. A new secret ID is for the next login, and may be valid only once.
func (w *appRole) changed() bool         { return w.role.changed() }
func (w *appRole) period() time.Duration { return 0 }

// cert shows a TLS certificate.
type cert struct {
	method *config.Method
	config.Cert
	server config.Server
	client *api.Client
	seen   string
}

func (w *cert) login(ctx context.Context, _ *api.Client) (*api.Secret, error) {
	if w.client == nil || w.Reload {
		server := w.server
		if w.ClientCert != "" {
			server.ClientCert, server.ClientKey = w.ClientCert, w.ClientKey
		}
		if w.CACert != "" {
			server.CACert, server.CAPath = w.CACert, ""
		}
		if server.ClientCert == "" {
			return nil, errors.New("there is no certificate to log in with: set client_cert and client_key in the method's config block")
		}
		client, err := remote.New(server, "auto-auth")
		if err != nil {
			return nil, err
		}
		w.client, w.seen = client, w.print()
	}
	body := map[string]any{}
	if w.Role != "" {
		body["name"] = w.Role
	}
	return send(ctx, w.client, w.method, "login", body)
}

// print is the text of the certificate, which is no secret.
func (w *cert) print() string {
	path := w.ClientCert
	if path == "" {
		path = w.server.ClientCert
	}
	text, _ := os.ReadFile(path)
	return string(text)
}

func (w *cert) changed() bool { now := w.print(); return w.Reload && now != "" && now != w.seen }

func (w *cert) period() time.Duration { return w.Every }

// tokenFile uses a token that somebody else has made.
type tokenFile struct {
	method *config.Method
	file   credential
}

func (w *tokenFile) login(ctx context.Context, client *api.Client) (*api.Secret, error) {
	token, err := w.file.read()
	if err != nil {
		return nil, err
	}
	if client, err = remote.As(client, w.method.Namespace, token); err != nil {
		return nil, err
	}
	secret, err := client.Auth().Token().LookupSelfWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("the token in %s is not valid: %w", w.file.Path, err)
	}
	left, err := secret.TokenTTL()
	if err != nil {
		return nil, err
	}
	renewable, err := secret.TokenIsRenewable()
	return &api.Secret{Auth: &api.SecretAuth{ClientToken: token, LeaseDuration: int(left.Seconds()), Renewable: renewable}}, err
}

func (w *tokenFile) changed() bool         { return w.file.changed() }
func (w *tokenFile) period() time.Duration { return time.Second }
