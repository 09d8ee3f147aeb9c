package mirror

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/strongroom/strongroom/engine/takeover"
)

// content is what the API of a type of mount gives, in the order in which it is copied. A name that ends in a slash is a list.
type content struct {
	guards  []string          // restrict the whole mount: unless all are copied, nothing else is
	objects []string          // all else that can be read and written
	secret  map[string]string // what no API gives, by the parameter that says that it is there; the value says what to do
	lost    map[string]string // lists of objects that cannot be copied, and why
}

var jwtContent = content{objects: []string{"config", "role/"}, secret: map[string]string{"oidc_client_id": "oidc_client_secret cannot be read: write it to the new server"}}

var ldapContent = content{objects: []string{"config"}, lost: map[string]string{
	"static-role": "both servers would rotate the password: create the role after the switch",
	"role":        "dynamic roles are not supported",
	"library":     "libraries of service accounts are not supported",
}}

// contents are the types of mounts that the new server has. TestMirrorCoversVault compares them with Vault's paths.
var contents = map[string]content{
	"auth/approle":    {objects: []string{"role/"}},
	"auth/cert":       {guards: []string{"config", "crls/"}, objects: []string{"certs/"}},
	"auth/github":     {guards: []string{"map/teams/", "map/users/"}, objects: []string{"config"}},
	"auth/jwt":        jwtContent,
	"auth/oidc":       jwtContent,
	"auth/kubernetes": {objects: []string{"config", "role/"}, secret: map[string]string{"token_reviewer_jwt_set": "token_reviewer_jwt cannot be read: write it to the new server"}},
	"auth/ldap":       {guards: []string{"groups/", "users/"}, objects: []string{"config"}, secret: map[string]string{"binddn": "bindpass cannot be read: write it to the new server"}},
	"auth/token":      {objects: []string{"roles/"}},
	"auth/userpass":   {objects: []string{"users/"}},
	"database":        {objects: []string{"config/", "roles/"}, lost: map[string]string{"static-roles": "a new server would change the password at once: create the role after the switch"}},
	"generic":         {},
	"kubernetes":      {objects: []string{"config", "roles/"}, secret: map[string]string{"kubernetes_host": "service_account_jwt cannot be read: if the old server has one, write it to the new server"}},
	"kv":              {},
	"ldap":            ldapContent,
	"openldap":        ldapContent,
	"pki": {objects: []string{"config/urls", "config/crl", "config/cluster", "config/auto-tidy", "roles/", "config/acme"}, lost: map[string]string{
		"keys":                    "private keys cannot be read: import a snapshot, or create a new issuer",
		"issuers":                 "issuers are not copied without their keys: import a snapshot, or create a new issuer",
		"certs":                   "certificates and their revocations are not copied",
		"eab":                     "the key cannot be read: create a new one",
		"acme/mgmt/account/keyid": "ACME accounts are not copied: the client must register again",
	}},
	"ssh":     {objects: []string{"roles/", "config/zeroaddress", "config/ca"}},
	"totp":    {lost: map[string]string{"keys": "its secret cannot be read: create the key again"}},
	"transit": {guards: []string{"config/keys"}, objects: []string{"cache-config", "keys/"}},
}

// copy copies what is in the mount.
func (m *mount) copy(ctx context.Context) error {
	c := contents[m.class()]
	if m.v2 {
		c.guards = []string{"config"}
	}
	cause := m.restriction()
	for _, name := range c.guards {
		if m.class() == m.kind && m.hidden(ctx, name) {
			continue
		}
		complete, err := m.copyAll(ctx, name)
		if err != nil {
			return err
		}
		if !complete && cause == "" {
			cause = m.path + strings.TrimSuffix(name, "/") + " is not copied completely"
		}
	}
	if cause != "" {
		return m.withholdContent(ctx, c, cause)
	}
	for _, name := range c.objects {
		if _, err := m.copyAll(ctx, name); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.lost)) {
		if err := m.reportAll(ctx, m.path+name, c.lost[name]); err != nil {
			return err
		}
	}
	if m.kind == "kv" || m.kind == "generic" {
		if err := m.secrets(ctx); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kind == "token" {
		m.report.Counts["token roles"] += int(m.records.Load())
	} else {
		m.report.Mounts = append(m.report.Mounts, takeover.Mount{Path: m.realm.path + m.path, Type: m.kind, Records: int(m.records.Load())})
	}
	return nil
}

// hidden alerts if the token may not read the configuration of a secrets engine. That grants no access, so the content is still copied.
func (m *mount) hidden(ctx context.Context, name string) bool {
	_, err := read(ctx, m.from, m.path+name)
	if err == nil || unset(err) || broken(err) {
		return false
	}
	m.alert(m.path+name, "the token may not read it, so the mount is copied without these settings and their limits: let the token read it, and copy again")
	return true
}

// withholdContent reports that the mount stays empty, and deletes the logins that an earlier copy has created in it.
func (m *mount) withholdContent(ctx context.Context, c content, cause string) error {
	m.alert(m.path, "its content is not copied, because "+cause)
	if m.class() == m.kind { // a secrets engine
		return nil
	}
	if m.kind == "ldap" || m.kind == "github" { // its configuration alone lets people log in, and cannot be deleted
		if here, _ := read(ctx, m.to, m.path+"config"); !isZero(here["userdn"]) || !isZero(here["upndomain"]) || !isZero(here["organization"]) {
			m.alert(m.path+"config", "the new server has it, and allows logins without the restriction: disable the auth method there")
		}
		return nil
	}
	list := m.path + c.objects[len(c.objects)-1] // of roles, users or certificates
	names, whole, err := m.names(ctx, strings.TrimSuffix(list, "/"))
	if err != nil {
		return err
	}
	leftovers(ctx, m.realm, whole, list, names)
	return each(ctx, names, func(ctx context.Context, name string) error {
		data, err := m.source(ctx, list+name)
		if err == nil && !m.retract(ctx, list+name, data) {
			m.alert(list+name, "the new server has its own version, which allows logins without the restriction: check it")
		}
		return err
	})
}

// copyAll copies an entry of a content, and reports whether all of it was copied. It deletes what a list no longer has.
func (m *mount) copyAll(ctx context.Context, name string) (complete bool, err error) {
	if !strings.HasSuffix(name, "/") {
		return m.single(ctx, name)
	}
	names, whole, err := m.names(ctx, m.path+strings.TrimSuffix(name, "/"))
	if err != nil {
		return false, err
	}
	var failed atomic.Bool
	err = each(ctx, names, func(ctx context.Context, n string) error {
		copied, err := m.copier(name)(ctx, m.path+name+n)
		if copied {
			m.records.Add(1)
		} else {
			failed.Store(true)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	m.prune(ctx, whole, m.path+name, names)
	if m.class() != m.kind && name != "crls/" { // of an auth method; a CRL only restricts
		leftovers(ctx, m.realm, whole, m.path+name, names)
	}
	return whole && !failed.Load(), nil
}

// copier returns the function that copies one object of a list.
func (m *mount) copier(list string) func(ctx context.Context, at string) (bool, error) {
	switch m.kind + " " + list {
	case "approle role/":
		return m.appRole
	case "userpass users/":
		return m.user
	case "github map/teams/", "github map/users/":
		return m.githubMapping
	case "cert crls/":
		return m.crl
	case "database config/":
		return m.connection
	case "database roles/":
		return m.databaseRole
	case "transit keys/":
		return transitCopy{m}.transitKey
	}
	return m.object
}

// object copies a role or the like.
func (m *mount) object(ctx context.Context, at string) (bool, error) {
	data, err := m.source(ctx, at)
	if data == nil {
		return false, err
	}
	return m.putRestricted(ctx, at, data)
}

// single copies the one object at a path, and reports the secret that it lacks. One that is not configured counts as copied.
func (m *mount) single(ctx context.Context, name string) (bool, error) {
	at := m.path + name
	data, err := read(ctx, m.from, at)
	if err != nil && !unset(err) {
		_, err = m.source(ctx, at)
		return false, err
	}
	if data == nil {
		return true, nil
	}
	for parameter, why := range contents[m.class()].secret {
		if !isZero(data[parameter]) {
			m.lose(at, why)
		}
	}
	if class := m.class(); class == "ldap" || class == "openldap" {
		m.lose(at, "bindpass cannot be read, and the config is not valid without it: write the config to the new server, or import a snapshot")
		return false, nil
	}
	switch name {
	case "config/ca":
		m.lose(at, "the private key of the CA cannot be read: import a snapshot, or create a new CA")
		return false, nil
	case "config/zeroaddress":
		if isZero(data["roles"]) {
			return true, nil
		}
	case "config/auto-tidy": // the rest needs no tidying here, and only feeds Vault's metrics
		data["enabled"] = flag(data["enabled"]) && (flag(data["tidy_cert_store"]) || flag(data["tidy_revoked_certs"]) || flag(data["tidy_expired_issuers"]))
		delete(data, "maintain_stored_certificate_counts")
		delete(data, "publish_stored_certificate_count_metrics")
	}
	return m.putRestricted(ctx, at, data)
}

// appRole copies a role with its role ID.
func (m *mount) appRole(ctx context.Context, at string) (bool, error) {
	if copied, err := m.object(ctx, at); !copied {
		return false, err
	}
	if _, err := m.one(ctx, at+"/role-id", "role_id"); err != nil {
		return false, err
	}
	ids, err := list(ctx, m.from, at+"/secret-id")
	if len(ids) > 0 {
		m.lose(at+"/secret-id", "secret IDs cannot be read: create new ones")
	}
	return true, unless(err)
}

// user copies a user with a password that nobody knows.
func (m *mount) user(ctx context.Context, at string) (bool, error) {
	data, err := m.source(ctx, at)
	if data == nil {
		return false, err
	}
	if have, err := read(ctx, m.to, at); err == nil && have == nil {
		data["password"] = rand.Text()
	}
	copied, err := m.putRestricted(ctx, at, data)
	if copied {
		m.lose(at, "its password cannot be read: write a new one to its password path")
	}
	return copied, err
}

// githubMapping copies the policies of a team or user. Vault stores the whole request, but uses only a value that is a string.
func (m *mount) githubMapping(ctx context.Context, at string) (bool, error) {
	data, err := m.source(ctx, at)
	if data == nil {
		return false, err
	}
	value, _ := data["value"].(string)
	data = map[string]any{"value": value}
	for policy := range strings.SplitSeq(value, ",") {
		if cause := m.missing.policies[strings.ToLower(strings.TrimSpace(policy))]; cause != "" {
			m.withhold(ctx, at, data, cause)
			return false, nil
		}
	}
	return m.putRestricted(ctx, at, data)
}

// unless is err if the copy cannot go on with it.
func unless(err error) error {
	if broken(err) {
		return err
	}
	return nil
}

// connection copies a connection to a database, without its password.
func (m *mount) connection(ctx context.Context, at string) (bool, error) {
	data, err := m.source(ctx, at)
	if data == nil {
		return false, err
	}
	maps.Copy(data, object(data["connection_details"]))
	data["root_rotation_statements"], data["verify_connection"] = data["root_credentials_rotate_statements"], false
	for _, name := range []string{"connection_details", "root_credentials_rotate_statements", "backend"} {
		delete(data, name)
	}
	if strings.Contains(text(data["plugin_version"]), "+builtin") {
		delete(data, "plugin_version")
	}
	copied, err := m.putRestricted(ctx, at, data)
	if copied {
		m.lose(at, "its password cannot be read: write it to the new server")
	}
	return copied, err
}

// databaseRole copies a role, unless its connection is not copied.
func (m *mount) databaseRole(ctx context.Context, at string) (bool, error) {
	data, err := m.source(ctx, at)
	if data == nil {
		return false, err
	}
	if m.before(m.path+"config/"+text(data["db_name"])) == (state{}) {
		m.lose(at, "not copied, because its connection is not")
		return false, nil
	}
	return m.putRestricted(ctx, at, data)
}
