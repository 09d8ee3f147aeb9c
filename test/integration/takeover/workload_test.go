//go:build clients

package takeover

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// workload holds all clients of the cluster. They connect through the balancer.
type workload struct {
	*clients
	balancer  *balancer
	newClient func(t *testing.T) *api.Client
	logins    map[string]login
	writer    *writer
	postgres  *pgtest.Cluster
	lease     *api.Secret // the lease of a database user
	auditFile string
}

// startWorkload configures Vault, logs in once with every auth method, and starts clients that keep using the resulting tokens.
func startWorkload(t *testing.T, s *servers) *workload {
	root, identityDir := s.root(t), selfSigned(t, "app")
	w := &workload{balancer: startBalancer(t, s.Nodes), auditFile: filepath.Join(s.auditDir, "audit.log")}
	w.newClient = func(t *testing.T) *api.Client {
		config := api.DefaultConfig()
		config.Address, config.MaxRetries = w.balancer.url, 0
		check(t, config.ConfigureTLS(&api.TLSConfig{CACert: s.tlsDir + "/tls.crt", ClientCert: identityDir + "/tls.crt", ClientKey: identityDir + "/tls.key"}))
		client := must(api.NewClient(config))(t)
		client.ClearNamespace()
		client.ClearToken()
		return client
	}
	write(t, root, "sys/audit/file", fields{"type": "file", "options": fields{"file_path": w.auditFile}})
	setUpSecrets(t, root)
	setUpVersions(t, root)
	w.logins = setUpLogins(t, root, identityDir)
	var loops []*loop
	for name, login := range w.logins {
		client := w.newClient(t)
		auth := login(t, client).Auth
		if auth.Renewable == (name == "batch") {
			t.Fatalf("the token of %s is renewable: %t", name, auth.Renewable)
		}
		loops = append(loops, reader(name, client, auth))
	}
	application := w.newClient(t)
	application.SetToken(w.logins["approle"](t, application).Auth.ClientToken)
	w.writer = newWriter(application)
	w.clients = startClients(t, append(loops, &w.writer.loop, w.leaseDatabaseUser(t, root, application)))
	return w
}

// leaseDatabaseUser gets a database user for the application, and returns a loop that renews the user's lease.
func (w *workload) leaseDatabaseUser(t *testing.T, root, application *api.Client) *loop {
	w.postgres = pgtest.New(t)
	write(t, root, "sys/mounts/database", fields{"type": "database"})
	write(t, root, "database/config/postgres", fields{
		"plugin_name": "postgresql-database-plugin", "allowed_roles": "app", "username": "postgres", "password": w.postgres.Password,
		"connection_url": "postgresql://{{username}}:{{password}}@" + w.postgres.Addr() + "/postgres?sslmode=disable",
	})
	write(t, root, "database/roles/app", fields{
		"db_name": "postgres", "default_ttl": "30m", "creation_statements": `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
	})
	w.lease = must(application.Logical().Read("database/creds/app"))(t)
	return &loop{name: "database lease", work: func() error {
		renewed, err := application.Sys().Renew(w.lease.LeaseID, 0)
		if err == nil && (renewed.LeaseDuration > 1800 || renewed.LeaseDuration < 1700) { // the server subtracts the duration of the database call from the 30m TTL
			return fmt.Errorf("%w: renewed for %d seconds", errWrong, renewed.LeaseDuration)
		}
		return err
	}}
}

// checkRevocation revokes the database lease that Vault issued, and checks that the lease's user is gone from PostgreSQL.
func (w *workload) checkRevocation(t *testing.T, root *api.Client) {
	t.Helper()
	user := w.lease.Data["username"].(string)
	check(t, w.postgres.Login(user, w.lease.Data["password"].(string)))
	write(t, root, "sys/leases/revoke", fields{"lease_id": w.lease.LeaseID, "sync": true})
	if rows := w.postgres.Query(t, "SELECT rolname FROM pg_roles WHERE rolname = '"+user+"'"); len(rows) > 0 {
		t.Errorf("the database user %s outlived its lease", user)
	}
}

// setUpVersions writes a secret whose max_versions is below its mount's. Vault keeps all of its versions.
func setUpVersions(t *testing.T, root *api.Client) {
	write(t, root, "secret/config", fields{"max_versions": 8})
	write(t, root, "secret/metadata/versions", fields{"max_versions": 2})
	for range 4 {
		check(t, put(root, "versions", "from Vault"))
	}
}

// checkVersionsKept checks that a write after the move deletes no version that Vault would keep.
func checkVersionsKept(t *testing.T, root *api.Client) {
	t.Helper()
	check(t, put(root, "versions", "from Strongroom"))
	must(root.KVv2("secret").GetVersion(t.Context(), "versions", 1))(t)
}

// checkNewLogins logs in with every method again, using the credentials that were set up on Vault.
func (w *workload) checkNewLogins(t *testing.T) {
	for name, login := range w.logins {
		t.Run("login/"+name, func(t *testing.T) {
			client := w.newClient(t)
			check(t, reader(name, client, login(t, client).Auth).work())
		})
	}
}

// checkAudit checks the audit log entries from the given offset on. They must include the clients' requests, but no login
// request and no plaintext secret.
func (w *workload) checkAudit(t *testing.T, offset int64) {
	t.Helper()
	log := must(os.ReadFile(w.auditFile))(t)[offset:]
	if bytes.Contains(log, []byte(appPassword)) {
		t.Error("the audit log contains a secret")
	}
	requests := map[string]int{}
	for line := range bytes.Lines(log[:bytes.LastIndexByte(log, '\n')+1]) {
		var entry struct{ Request struct{ Path string } }
		check(t, json.Unmarshal(line, &entry))
		requests[entry.Request.Path]++
		if path := entry.Request.Path; strings.Contains(path, "/login") || strings.Contains(path, "/callback") || strings.HasPrefix(path, "auth/token/create") {
			t.Errorf("a client logged in again, at %s", path)
		}
	}
	if requests["secret/data/app"] == 0 || requests["auth/token/renew-self"] == 0 {
		t.Errorf("the audit log lacks the clients' requests: %v", requests)
	}
}
