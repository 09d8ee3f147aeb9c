package config

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/settings"
)

// Auth is the auto_auth block: how the agent logs in, and where it writes the token.
type Auth struct {
	Method         Method
	Sinks          []Sink
	ReauthOnChange bool // enable_reauth_on_new_credentials
}

// Method is the method block of auto_auth. Way is a *JWT, *AppRole, *Cert, *Password or *TokenFile, or a *SuppliedJWT, which a
// configuration file cannot select. The field names of all these types are part of [Config.LoginFingerprint], so renaming a field
// invalidates disk caches.
type Method struct {
	Type, Mount, Namespace string
	WrapTTL                time.Duration // 0 disables response wrapping
	MinWait, MaxWait       time.Duration // backoff between attempts
	ExitOnErr              bool
	Way                    any
}

// CredentialFile is a file to which another process writes a credential.
type CredentialFile struct {
	Path        string
	Remove      bool          // delete the file after a successful login
	FollowLinks bool          // if the file is a symbolic link, delete its target
	Every       time.Duration // how often to check for changes
}

// JWT logs in with a token signed by another issuer, such as Kubernetes.
type JWT struct {
	Role string
	File CredentialFile
}

// SuppliedJWT logs in like JWT, but gets the token from a function instead of a file.
type SuppliedJWT struct {
	Role  string
	Token func(ctx context.Context) (string, error)
}

// AppRole logs in with a role ID and a secret ID.
type AppRole struct {
	RoleID   string // path of the file with the role ID
	SecretID CredentialFile
	Wrapped  string // expected creation path of a wrapped secret ID; empty if the secret ID is not wrapped
}

// Password logs in with a username and a password.
type Password struct {
	Username string
	File     CredentialFile
}

// Cert logs in with a TLS client certificate. CACert, ClientCert and ClientKey default to the corresponding settings of the vault
// block.
type Cert struct {
	Role                          string
	CACert, ClientCert, ClientKey string
	Reload                        bool
	Every                         time.Duration
}

// TokenFile uses an existing token from a file.
type TokenFile struct{ Path string }

// Sink is a file that the token is written to.
type Sink struct {
	Path      string
	File      files.Options
	WrapTTL   time.Duration // 0 disables response wrapping
	KeyFile   string        // file with the reader's public key; empty disables encryption
	DeriveKey bool          // derive the key from the shared secret with HKDF
	AAD       string
}

// serviceAccountTokenPath is where Kubernetes mounts a pod's service account token.
const serviceAccountTokenPath = "/var/run/secrets/kubernetes.io/serviceaccount/token"

func (d *decoder) decodeAutoAuth(f settings.Field) error {
	if err := rejectDuplicate(f, d.config.Auth != nil); err != nil {
		return err
	}

	a := &Auth{}
	d.config.Auth = a
	setters := settings.Setters{
		"method":                           func(f settings.Field) error { return d.decodeMethod(f, &a.Method) },
		"sink":                             func(f settings.Field) error { return d.decodeSink(f, a) },
		"enable_reauth_on_new_credentials": settings.Boolean(&a.ReauthOnChange),
	}
	setters["sinks"] = d.Nested(settings.Setters{"sink": setters["sink"]})
	if err := d.Nested(setters)(f); err != nil {
		return err
	}

	if a.Method.Type == "" {
		return f.Errorf("the method block is missing: add one to specify the auth method")
	}
	return nil
}

func (d *decoder) decodeMethod(f settings.Field, m *Method) error {
	if err := rejectDuplicate(f, m.Type != ""); err != nil {
		return err
	}

	kind, body, err := typedBlock(f, "config")
	if err != nil {
		return err
	}

	*m = Method{Type: kind, Mount: "auth/" + kind, MinWait: time.Second, MaxWait: 5 * time.Minute}
	methodSetters, check := d.methodConfig(m)
	if methodSetters == nil {
		return f.Errorf("auto-auth does not support the method %q: "+
			"use kubernetes, approle, jwt, cert, ldap or userpass, or token_file for an existing token", kind)
	}

	err = d.Decode(body, settings.Setters{
		"config":      d.Nested(methodSetters),
		"mount_path":  settings.Text(&m.Mount),
		"namespace":   settings.Text(&m.Namespace),
		"wrap_ttl":    settings.Duration(&m.WrapTTL),
		"min_backoff": positiveDuration(&m.MinWait),
		"max_backoff": positiveDuration(&m.MaxWait),
		"exit_on_err": settings.Boolean(&m.ExitOnErr),
	})
	m.Mount = strings.Trim(m.Mount, "/")
	if err != nil {
		return err
	}

	if m.MinWait > m.MaxWait {
		return f.Errorf("min_backoff is longer than max_backoff")
	}
	if err := check(); err != nil {
		return f.Errorf("%s: %w", kind, err)
	}
	return nil
}

// methodConfig sets m.Way, and returns the setters for its config block, or nil if m's type is unknown. The returned check function
// reports missing settings.
func (d *decoder) methodConfig(m *Method) (setters settings.Setters, check func() error) {
	switch m.Type {
	case "kubernetes":
		cfg := &JWT{File: CredentialFile{Path: serviceAccountTokenPath, Every: time.Minute}}
		m.Way = cfg
		return settings.Setters{
			"role":       settings.Text(&cfg.Role),
			"token_path": settings.Text(&cfg.File.Path),
		}, requireFields("role", &cfg.Role)

	case "jwt":
		cfg := &JWT{File: CredentialFile{Remove: true}}
		m.Way = cfg
		setters = credentialFileSetters(&cfg.File, "path", "remove_jwt_after_reading", "remove_jwt_follows_symlinks", "jwt_read_period")
		setters["role"] = settings.Text(&cfg.Role)
		return setters, requireFields("role", &cfg.Role, "path", &cfg.File.Path)

	case "ldap", "userpass":
		cfg := &Password{File: CredentialFile{Remove: true}}
		m.Way = cfg
		setters = credentialFileSetters(&cfg.File,
			"password_file_path", "remove_password_after_reading", "remove_password_follows_symlinks", "password_read_period")
		setters["username"] = settings.Text(&cfg.Username)
		return setters, requireFields("username", &cfg.Username, "password_file_path", &cfg.File.Path)

	case "approle":
		cfg := &AppRole{SecretID: CredentialFile{Remove: true}}
		m.Way = cfg
		return settings.Setters{
			"role_id_file_path":                   settings.Text(&cfg.RoleID),
			"secret_id_file_path":                 settings.Text(&cfg.SecretID.Path),
			"remove_secret_id_file_after_reading": settings.Boolean(&cfg.SecretID.Remove),
			"secret_id_response_wrapping_path":    settings.Text(&cfg.Wrapped),
		}, requireFields("role_id_file_path", &cfg.RoleID)

	case "cert":
		cfg := &Cert{Every: time.Minute}
		m.Way = cfg
		setters = settings.Setters{
			"name":          settings.Text(&cfg.Role),
			"ca_cert":       settings.Text(&cfg.CACert),
			"client_cert":   settings.Text(&cfg.ClientCert),
			"client_key":    settings.Text(&cfg.ClientKey),
			"reload":        settings.Boolean(&cfg.Reload),
			"reload_period": positiveDuration(&cfg.Every),
		}
		return setters, func() error {
			if (cfg.ClientCert == "") != (cfg.ClientKey == "") {
				return errors.New("client_cert and client_key must be set together")
			}
			return nil
		}

	case "token_file":
		cfg := &TokenFile{}
		m.Way = cfg
		return settings.Setters{"token_file_path": settings.Text(&cfg.Path)}, requireFields("token_file_path", &cfg.Path)
	}
	return nil, nil
}

// credentialFileSetters takes the names of the settings, because they differ between auth methods.
func credentialFileSetters(c *CredentialFile, path, remove, links, period string) settings.Setters {
	return settings.Setters{
		path:   settings.Text(&c.Path),
		remove: settings.Boolean(&c.Remove),
		links:  settings.Boolean(&c.FollowLinks),
		period: positiveDuration(&c.Every),
	}
}

// Period returns how often to check the file for changes.
func (c CredentialFile) Period() time.Duration {
	switch {
	case c.Every > 0:
		return c.Every
	case c.Remove:
		return time.Minute
	}
	return 500 * time.Millisecond
}

// requireFields takes pairs of a name and a *string. The returned function reports the first empty string by name.
func requireFields(pairs ...any) func() error {
	return func() error {
		for pair := range slices.Chunk(pairs, 2) {
			name, value := pair[0].(string), pair[1].(*string)
			if *value == "" {
				return errors.New(name + " is missing from the config block")
			}
		}
		return nil
	}
}

func (d *decoder) decodeSink(f settings.Field, a *Auth) error {
	kind, body, err := typedBlock(f, "config")
	if err != nil {
		return err
	}
	if kind != "file" {
		return f.Errorf("unknown sink type %q: use \"file\"", kind)
	}

	s := Sink{File: files.Options{Mode: 0o640, Owner: -1, Group: -1}}
	var dhType, aadEnvVar string
	err = d.Decode(body, settings.Setters{
		"wrap_ttl":    settings.Duration(&s.WrapTTL),
		"dh_type":     settings.OneOf(&dhType, "curve25519"),
		"dh_path":     settings.Text(&s.KeyFile),
		"derive_key":  settings.Boolean(&s.DeriveKey),
		"aad":         settings.Text(&s.AAD),
		"aad_env_var": settings.Text(&aadEnvVar),
		"config": d.Nested(settings.Setters{
			"path":  settings.Text(&s.Path),
			"mode":  d.Mode(&s.File.Mode),
			"owner": settings.Parsed(&s.File.Owner, files.User),
			"group": settings.Parsed(&s.File.Group, files.Group),
		}),
	})
	if err != nil {
		return err
	}

	s.File.NoAccess = s.File.Mode == 0
	if aadEnvVar != "" {
		s.AAD = os.Getenv(aadEnvVar)
	}

	switch {
	case s.Path == "":
		return f.Errorf("path is missing from the config block")
	case (dhType == "") != (s.KeyFile == ""):
		return f.Errorf("dh_type and dh_path must be set together")
	case aadEnvVar != "" && s.AAD == "":
		return f.Errorf("aad_env_var: the environment variable %s is empty or not set", aadEnvVar)
	case s.AAD != "" && s.KeyFile == "":
		return f.Errorf("aad applies only to encrypted tokens: add dh_type and dh_path")
	}

	a.Sinks = append(a.Sinks, s)
	return nil
}
