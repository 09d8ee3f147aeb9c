// Package volume provides the content of a pod's secrets volume. It maps secrets to files, logs in as the pod, and keeps the
// files up to date.
package volume

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/settings"
)

// Spec describes the content of a volume, and how its pod logs in.
type Spec struct {
	Server    config.Server
	Mount     string // path of the auth method, such as auth/kubernetes
	Role      string
	Audience  string      // audience of the service account token; empty means the API server's audience
	Mode      os.FileMode // for files without filePermission; 0 means DefaultMode
	Objects   []Object
	CertStamp string // version of the certificate files; set by Pool.Join

	slots   chan struct{} // set by Pool.Join
	foreign bool          // a SecretProviderClass may reach another server than the default
}

// Object is one secret of a volume. Its JSON field names match the fields in a SecretProviderClass's objects parameter.
type Object struct {
	Name     string         `json:"objectName"` // file name; defaults to Key; if both are empty, each key becomes a file
	Path     string         `json:"secretPath"`
	Key      string         `json:"secretKey"` // if only Name is set, the file holds the whole response as JSON
	Method   string         `json:"method"`
	Args     map[string]any `json:"secretArgs"`
	Encoding string         `json:"encoding"`
	Mode     Mode           `json:"filePermission"`
}

// DefaultMode is the file mode to use if neither an object's filePermission nor Spec.Mode is set.
const DefaultMode = 0o644

// Mode holds a file's permission bits. In JSON, it is a number or a string of octal digits. See settings.ParseMode.
type Mode os.FileMode

// UnmarshalJSON implements json.Unmarshaler.
func (m *Mode) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}

	// Unlike the agent, a volume gives no warning when an unquoted mode is read as octal.
	isNumber := text[0] != '"'
	n, _, err := settings.ParseMode(strings.Trim(string(text), `"`), isNumber)
	if err != nil {
		return fmt.Errorf("filePermission: %s is not a file mode such as 0640", text)
	}
	*m = Mode(n)
	return nil
}

// Names of volume parameters.
const (
	roleName   = "roleName"
	objects    = "objects"
	namespace  = "vaultNamespace"
	authMount  = "vaultAuthMountPath"
	kubeMount  = "vaultKubernetesMountPath"
	audience   = "audience"
	secretPath = "secretPath"
)

// serverParameters maps the names of the connection parameters to the fields of s.
func serverParameters(s *config.Server) map[string]*string {
	return map[string]*string{
		"vaultAddress":           &s.Address,
		"vaultCACertPath":        &s.CACert,
		"vaultCADirectory":       &s.CAPath,
		"vaultTLSServerName":     &s.ServerName,
		"vaultTLSClientCertPath": &s.ClientCert,
		"vaultTLSClientKeyPath":  &s.ClientKey,
	}
}

const skipVerify = "vaultSkipTLSVerify"

// ParseClass parses the parameters of a SecretProviderClass. It takes unset parameters from defaults. It also returns warnings
// for the user.
func ParseClass(parameters map[string]string, defaults Spec) (s Spec, warnings []string, err error) {
	s = defaults
	serverFields := serverParameters(&s.Server)
	for name, into := range serverFields {
		if value := parameters[name]; value != "" {
			*into = value
		}
	}

	if parameters["vaultCADirectory"] != "" && parameters["vaultCACertPath"] == "" {
		s.Server.CACert = "" // drop the default CA file, which would take precedence over vaultCADirectory
	}
	if value := parameters[skipVerify]; value != "" {
		s.Server.SkipVerify, err = strconv.ParseBool(value)
		if err != nil {
			return s, nil, fmt.Errorf("%s is %q: use \"true\" or \"false\"", skipVerify, value)
		}
	}
	if (s.Server.ClientCert == "") != (s.Server.ClientKey == "") {
		return s, nil, errors.New("vaultTLSClientCertPath and vaultTLSClientKeyPath must be set together")
	}
	if parameters[audience] != "" {
		s.Audience = parameters[audience]
	}

	names := append(slices.Collect(maps.Keys(serverFields)),
		skipVerify, audience, roleName, objects, namespace, authMount, kubeMount, secretPath)
	warnings, err = checkUnknown(parameters, names)
	if err != nil {
		return s, nil, err
	}

	s.foreign = isForeign(s.Server, defaults.Server)
	if s.foreign && len(providerHeaders()) > 0 {
		warnings = append(warnings, "VAULT_HEADERS is not sent, because the address or TLS settings differ from the provider's: "+
			"set them on the provider instead")
	}

	fieldWarnings, err := s.parseCommon(parameters)
	return s, append(warnings, fieldWarnings...), err
}

// ParseInline parses the attributes of an inline volume. Only the cluster administrator can choose the server, so ParseInline
// rejects attributes that configure the connection.
func ParseInline(attributes map[string]string, defaults Spec) (Spec, error) {
	s := defaults
	for name := range serverParameters(&s.Server) {
		if attributes[name] != "" {
			return s, fmt.Errorf("%s cannot be set in a pod: "+
				"the administrator configures the server connection when installing the driver", name)
		}
	}

	unrecognized, err := checkUnknown(attributes, []string{roleName, objects, namespace, authMount, kubeMount, secretPath})
	if err != nil {
		return s, err
	}
	if len(unrecognized) > 0 {
		return s, fmt.Errorf("%s: the supported parameters are %s, %s, %s, %s and %s",
			unrecognized[0], roleName, secretPath, objects, authMount, namespace)
	}

	// In an inline volume, unknown fields are errors. Ignoring them would help only manifests written for Vault, which do not use
	// this driver.
	fieldWarnings, err := s.parseCommon(attributes)
	if err != nil {
		return s, err
	}
	if len(fieldWarnings) > 0 {
		return s, errors.New(fieldWarnings[0])
	}
	return s, nil
}

// checkUnknown returns a warning for each unknown parameter. It returns an error if a name differs from a known parameter's name
// only in capitalization.
func checkUnknown(parameters map[string]string, known []string) (unrecognized []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if strings.Contains(name, "/") || name == "secretProviderClass" || slices.Contains(known, name) {
			continue // parameters whose names contain a slash come from Kubernetes
		}

		if i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, name) }); i >= 0 {
			return nil, fmt.Errorf("unknown parameter %s: use %s", name, known[i])
		}
		unrecognized = append(unrecognized, "unknown parameter "+name)
	}
	return unrecognized, nil
}

// parseCommon parses the parameters shared by inline volumes and SecretProviderClasses. It returns warnings for ignored fields.
func (s *Spec) parseCommon(parameters map[string]string) (warnings []string, err error) {
	if err := s.parseLogin(parameters); err != nil {
		return nil, err
	}

	listed, warnings, err := parseObjects(parameters[objects])
	if err != nil {
		return nil, err
	}

	if path := parameters[secretPath]; path != "" {
		s.Objects = append(s.Objects, Object{Path: path})
	}
	s.Objects = append(s.Objects, listed...)
	return warnings, s.normalizeObjects()
}

func (s *Spec) parseLogin(parameters map[string]string) error {
	if parameters[authMount] != "" && parameters[kubeMount] != "" {
		return fmt.Errorf("%s and %s are the same setting: remove one", authMount, kubeMount)
	}

	if mount := strings.Trim(cmp.Or(parameters[authMount], parameters[kubeMount]), "/"); mount != "" {
		s.Mount = "auth/" + strings.TrimPrefix(mount, "auth/")
	}
	if parameters[namespace] != "" {
		s.Server.Namespace = parameters[namespace]
	}

	s.Role = parameters[roleName]
	if s.Role == "" {
		return fmt.Errorf("%s is missing: set it to the role that the pod's service account logs in with", roleName)
	}
	return nil
}

func (s *Spec) normalizeObjects() error {
	if len(s.Objects) == 0 {
		return fmt.Errorf("%s is missing: this parameter must list the volume's secrets", objects)
	}

	names := map[string]bool{}
	for i := range s.Objects {
		if err := s.Objects[i].normalize(); err != nil {
			return fmt.Errorf("%s, item %d: %w", objects, i+1, err)
		}

		s.Objects[i].Mode = cmp.Or(s.Objects[i].Mode, Mode(s.Mode))
		if name := s.Objects[i].Name; name != "" && names[name] {
			return fmt.Errorf("%s: duplicate objectName %s", objects, name)
		}
		names[s.Objects[i].Name] = true
	}
	return nil
}

// normalize validates o, and fills in defaults.
func (o *Object) normalize() error {
	o.Path = strings.Trim(o.Path, "/")
	if o.Path == "" {
		return errors.New("secretPath is missing")
	}

	if o.Name == "" && o.Key != "" {
		o.Name = o.Key
	}
	if o.Name != "" {
		if err := checkName(o.Name); err != nil {
			return fmt.Errorf("objectName: %w", err)
		}
	}

	o.Method = strings.ToUpper(o.Method)
	switch o.Method {
	case "", "GET", "PUT", "POST":
	default:
		return fmt.Errorf("method is %q: use GET or PUT", o.Method)
	}

	o.Encoding = strings.ToLower(o.Encoding)
	switch o.Encoding {
	case "", "utf-8", "hex", "base64":
	default:
		return fmt.Errorf("encoding is %q: use utf-8, hex or base64", o.Encoding)
	}
	return nil
}

func (o *Object) isWrite() bool { return o.Method == "PUT" || o.Method == "POST" }
