// Package vaultdata gives tests data that a real Vault has stored, so that they run without Vault.
//
// Each folder is one small cluster. Its fill.sh filled it, and record.sh saved the snapshot, the keys and the values that fill.sh printed.
// The clusters were made for these tests and hold nobody's data.
package vaultdata

import (
	"bytes"
	"embed"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/auth/cert"
	"github.com/strongroom/strongroom/internal/auth/github"
	"github.com/strongroom/strongroom/internal/auth/jwt"
	"github.com/strongroom/strongroom/internal/auth/kubernetes"
	"github.com/strongroom/strongroom/internal/auth/ldap"
	"github.com/strongroom/strongroom/internal/auth/userpass"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine/database"
	kubeengine "github.com/strongroom/strongroom/internal/engine/kubernetes"
	"github.com/strongroom/strongroom/internal/engine/kv"
	ldapengine "github.com/strongroom/strongroom/internal/engine/ldap"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/pki"
	"github.com/strongroom/strongroom/internal/engine/ssh"
	"github.com/strongroom/strongroom/internal/engine/totp"
	"github.com/strongroom/strongroom/internal/engine/transit"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

//go:embed */vault.snap */data.json
var files embed.FS

// Cluster is one recorded Vault.
type Cluster struct {
	Snapshot   []byte          `json:"-"`
	UnsealKeys [][]byte        `json:"unseal_keys_b64"`
	RootToken  string          `json:"root_token"`
	Recorded   time.Time       `json:"recorded"`
	Values     json.RawMessage `json:"values"` // what fill.sh printed
}

// Load reads the cluster in the folder area.
func Load(t testing.TB, area string) *Cluster {
	t.Helper()
	c := new(Cluster)
	text, err := files.ReadFile(area + "/data.json")
	if err == nil {
		err = json.Unmarshal(text, c)
	}
	if err == nil {
		c.Snapshot, err = files.ReadFile(area + "/vault.snap")
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Value returns a string that fill.sh printed.
func (c *Cluster) Value(t testing.TB, name string) string {
	t.Helper()
	var values map[string]any
	if err := json.Unmarshal(c.Values, &values); err != nil {
		t.Fatal(err)
	}
	text, ok := values[name].(string)
	if !ok {
		t.Fatalf("fill.sh printed no string %q", name)
	}
	return text
}

// Open returns the snapshot, unsealed.
func (c *Cluster) Open(t testing.TB) *vaultstorage.Snapshot {
	t.Helper()
	from, err := vaultstorage.Open(bytes.NewReader(c.Snapshot), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { from.Close() })
	if err := from.Unseal(c.UnsealKeys); err != nil {
		t.Fatal(err)
	}
	return from
}

// Run runs test with a new server, on a fake clock that starts a minute after the recording.
func (c *Cluster) Run(t *testing.T, test func(t *testing.T, s *activetest.Server)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(c.Recorded.Add(time.Minute)))
		s := activetest.StartWith(t, Types())
		defer s.Session.Close()
		test(t, s)
	})
}

// Import imports the cluster into s.
func (c *Cluster) Import(t testing.TB, s *activetest.Server) *mountimport.Report {
	t.Helper()
	report, err := s.Session.Import(t.Context(), c.Open(t), storageimport.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// Types are the server's engines and auth methods.
func Types() map[string]mount.Type {
	return map[string]mount.Type{
		"database": {Factory: database.Factory}, "kv": {Factory: kv.Factory}, "pki": {Factory: pki.Factory},
		"ssh": {Factory: ssh.Factory}, "totp": {Factory: totp.Factory}, "transit": {Factory: transit.Factory},
		mount.SecretsKey("ldap"): {Factory: ldapengine.Factory}, "openldap": {Factory: ldapengine.Factory},
		"approle": {Factory: approle.Factory, Auth: true}, "cert": {Factory: cert.Factory, Auth: true}, "jwt": {Factory: jwt.Factory, Auth: true},
		"kubernetes": {Factory: kubernetes.Factory, Auth: true}, "ldap": {Factory: ldap.Factory, Auth: true}, "oidc": {Factory: jwt.Factory, Auth: true},
		"userpass": {Factory: userpass.Factory, Auth: true}, "github": {Factory: github.Factory, Auth: true},
		mount.SecretsKey("kubernetes"): {Factory: kubeengine.Factory},
	}
}
