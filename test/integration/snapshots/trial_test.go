//go:build integration

package snapshots_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// recommendedConfig is what the chart's recommended=true configures.
const recommendedConfig = `
enable_multiseal = true
seal "static" {
  priority       = 1
  current_key_id = "1"
  current_key    = "env://UNSEAL_KEY"
}
seal "shamir" {}
restore "aws-s3" { url = "env://BACKUP_URL" }
`

func TestTrialBesideProduction(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	production, kit := setUpProduction(t, bucket)

	// Only the backup names the proxy, because production connects directly afterwards. So the proxy sees just the trial.
	pg := pgtest.New(t)
	pg.Query(t, `CREATE ROLE app WITH LOGIN`)
	proxy, connections := countConnections(t, pg.Addr())
	connect := func(address string) {
		production.ok("", "write db/config/pg plugin_name=postgresql-database-plugin allowed_roles=* username=postgres",
			"password="+pg.Password, "connection_url="+strings.Replace(pg.URL("postgres", ""), pg.Addr(), address, 1))
	}
	production.ok("", "secrets enable -path=db database")
	connect(proxy)

	production.ok("", "write db/roles/job db_name=pg default_ttl=45s", `creation_statements=CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`)
	production.ok("", "write db/static-roles/app db_name=pg username=app rotation_period=45s")
	production.ok("", "kv put secret/app a=kept")
	token := production.ok("", "token create -field=token -policy=default -ttl=45s")
	user := production.ok("", "read -field=username db/creds/job")
	password := production.ok("", "read -field=password db/static-creds/app")
	production.ok("s3://", "operator raft snapshot backup recommended")

	frozen := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	connect(pg.Addr())
	connections.Store(0)

	var reads atomic.Int64
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			t.Errorf("the trial sent %s %s to the bucket", r.Method, r.URL)
		}
		reads.Add(1)
		bucket.ServeHTTP(w, r)
	}))
	t.Cleanup(endpoint.Close)

	trial := startTrialFromKit(t, kit, endpoint.URL)
	started := time.Now()
	frozen.Release()

	trial.ok(proxy, "read db/config/pg")
	trial.ok(`Mode +trial`, "status")
	trial.ok(`"trial": ?true`, "read -format=raw sys/health", "standbyok=true")
	trial.fails("is a trial", "operator doctor")
	trial.ok("trial mode", "kv put secret/drill a=1")
	if status := production.ok("", "read -format=raw sys/seal-status"); strings.Contains(status, `"trial"`) {
		t.Errorf("production's status is %s", status)
	}

	before := reads.Load()
	trial.ok("s3://", "read sys/storage/raft/snapshot-auto/snapshots/recommended")
	if reads.Load() == before {
		t.Fatal("the trial's schedule does not use the endpoint that this test watches")
	}

	for tick := time.Tick(5 * time.Second); time.Since(started) < time.Minute; <-tick {
		trial.ok("^kept$", "kv get -field=a secret/app")
	}
	poll.Until(t, "production has revoked the lease and rotated the password", func() bool {
		users := pg.Query(t, "SELECT 1 FROM pg_roles WHERE rolname = '"+user+"'")
		return len(users) == 0 && pg.Login("app", password) != nil
	})

	trial.ok(regexp.QuoteMeta(password), "read -field=password db/static-creds/app")
	trial.ok("Keys", "list sys/leases/lookup/db/creds/job")
	trial.fails("403", "token lookup", token)
	log, err := os.ReadFile(trial.node.Log())
	noError(t, err)
	if attempt := regexp.MustCompile(`.*(cannot revoke|does not contact|rotat(e |ion)).*`).Find(log); attempt != nil {
		t.Errorf("the trial ran background work: %s", attempt)
	}

	for _, line := range []string{
		"read db/creds/job",
		"write -f db/rotate-role/app",
		"write -f db/rotate-root/pg",
		"lease revoke -prefix db/creds/job",
		"lease revoke -sync -prefix db/creds/job",
		"operator raft snapshot backup recommended",
		"write sys/storage/raft/snapshot-auto/config/recommended interval=1m",
		"write -f sys/storage/raft/snapshot-auto/resume/recommended",
		"operator setup -dir=" + kit.dir,
	} {
		trial.fails("trial mode", line)
	}

	trial.ok("", "operator step-down")
	noError(t, trial.cluster.Stop())
	if n := connections.Load(); n != 0 {
		t.Errorf("the trial connected to the database %d times", n)
	}
	production.ok("s3://", "operator raft snapshot backup recommended")
}

// A new cluster would look like a restore that has worked.
func TestTrialWithoutSnapshot(t *testing.T) {
	t.Parallel()
	env := environ(recoverySecret(s3test.New(t)))
	trial := newCLI(t, cluster.NewWith(t, cluster.Options{Config: recommendedConfig + "trial = true", Env: env}))
	trial.fails("no snapshot", "operator init")
}

func TestTrialContactsNothing(t *testing.T) {
	t.Parallel()
	address, connections := countConnections(t, "")
	host, port, _ := net.SplitHostPort(address)
	plugins := t.TempDir()
	script := []byte("#!/bin/sh\n: > " + plugins + "/started\n")
	noError(t, os.WriteFile(filepath.Join(plugins, "sample"), script, 0o700))

	c := cluster.NewWith(t, cluster.Options{Config: fmt.Sprintf("unsafe_allow_api_audit_creation = true\nplugin_directory = %q", plugins)})
	noError(t, c.Ready(t.Context()))
	s := newCLI(t, c)
	s.ok("", "audit enable socket address="+address)
	s.ok("", "secrets enable database")
	poll.Until(t, "the audit device has connected", func() bool { return connections.Load() > 0 })

	noError(t, s.node.Terminate())
	connections.Store(0)
	editConfig(t, s.node, "disable_mlock", "trial = true\ndisable_mlock")
	s.restart()

	for _, line := range []string{
		"auth enable ldap",
		"auth enable jwt",
		"auth enable github",
		"secrets enable kubernetes",
		"write auth/ldap/config userdn=dc=test url=ldap://" + address,
		"write kubernetes/config disable_local_ca_jwt=true service_account_jwt=a.b.c kubernetes_host=https://" + address,
		"write kubernetes/roles/app allowed_kubernetes_namespaces=* service_account_name=app",
	} {
		s.ok("", line)
	}
	for _, line := range []string{
		"write auth/ldap/login/alice password=secret",
		"write auth/jwt/config oidc_discovery_url=https://" + address,
		"write auth/github/config organization=test base_url=https://" + address,
		"write kubernetes/creds/app kubernetes_namespace=shop",
		"write database/config/m plugin_name=mysql-database-plugin username=a password=b connection_url={{username}}:{{password}}@tcp(" + address + ")/",
		"write database/config/r plugin_name=redis-database-plugin username=a password=b host=" + host + " port=" + port,
		"audit enable -path=other socket address=" + address,
	} {
		s.fails("trial mode", line)
	}

	s.ok("", fmt.Sprintf("plugin register -sha256=%x secret sample", sha256.Sum256(script)))
	s.fails("trial mode", "secrets enable sample")
	if _, err := os.Stat(filepath.Join(plugins, "started")); err == nil {
		t.Error("the trial started a plugin")
	}
	if n := connections.Load(); n != 0 {
		t.Errorf("the trial opened %d connections", n)
	}
}

func TestTrialOfAVolume(t *testing.T) {
	t.Parallel()
	c := cluster.NewReady(t, 3)
	production := newCLI(t, c)
	production.ok("", "secrets enable kv")
	production.ok("", "write kv/app a=old")

	member := production
	member.node = c.Nodes[2]
	member.ok("^old$", "read -field=a kv/app")
	member.fails("in use by another process", "server -trial -config="+member.node.Config)
	noError(t, member.node.Terminate())

	spare := cluster.NewWith(t, cluster.Options{Config: "trial = true"})
	spare.Keys = c.Keys
	clone := newCLI(t, spare)
	clone.fails("trial mode", "operator raft join", production.node.Addr)
	noError(t, clone.node.Terminate())
	noError(t, os.RemoveAll(clone.node.Data))
	noError(t, os.CopyFS(clone.node.Data, os.DirFS(member.node.Data)))

	// The member itself gets the setting by mistake. Production keeps dialing its address.
	editConfig(t, member.node, "disable_mlock", "trial = true\ndisable_mlock")
	production.ok("", "write kv/app a=new")
	for _, trial := range []nodeCLI{clone, member} {
		trial.restart()
		trial.ok("^old$", "read -field=a kv/app")
		trial.ok("(?s)Success.*trial mode", "kv put kv/app a=drill")
		if peers := trial.ok("leader", "operator raft list-peers"); strings.Contains(peers, "follower") {
			t.Errorf("the trial has production's members:\n%s", peers)
		}
	}
	poll.Until(t, "production fails to connect to the trial", func() bool {
		return strings.Contains(production.node.Tail(), "no application protocol")
	})
	production.ok("^new$", "read -field=a kv/app")
	production.ok(member.node.ClusterAddr, "operator raft list-peers")
	newCLI(t, cluster.New(t, 1)).fails("trial mode", "operator raft join", clone.node.Addr)

	clone.restart()
	clone.ok("^drill$", "read -field=a kv/app")

	noError(t, member.node.Terminate())
	editConfig(t, member.node, "trial = true", "# unset")
	member.fails("trial = false", "server -config="+member.node.Config)
	editConfig(t, member.node, "# unset", "trial = false")
	member.restart()
	member.ok("^new$", "read -field=a kv/app")
}

// recoveryKit is the output of "operator setup", and the directory that it has read.
type recoveryKit struct{ text, dir string }

func recoverySecret(bucket *s3test.Server) map[string]string {
	secret := bucket.Env()
	secret["BACKUP_URL"] = bucket.URL("kit")
	secret["UNSEAL_KEY"] = strings.Repeat("1", 64)
	return secret
}

func environ(variables map[string]string) (env []string) {
	for name, value := range variables {
		env = append(env, name+"="+value)
	}
	return env
}

func setUpProduction(t *testing.T, bucket *s3test.Server) (nodeCLI, recoveryKit) {
	secret := recoverySecret(bucket)
	files := map[string]string{"config/recovery-kit.yaml": "kind: Secret\n", "config/replicas": "1"}
	for name, value := range secret {
		files["recovery/"+name] = value
	}

	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		noError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		noError(t, os.WriteFile(path, []byte(text), 0o600))
	}

	c := cluster.NewWith(t, cluster.Options{Config: recommendedConfig, Env: environ(secret)})
	setup := c.Vault(t.Context(), c.Nodes[0], "operator", "setup", "-dir="+dir)
	setup.Env = append(setup.Env, environ(secret)...)
	kit, err := setup.Output()
	if len(kit) == 0 { // the exit code warns of the single node
		t.Fatalf("operator setup printed no kit: %v", err)
	}
	return newCLI(t, c), recoveryKit{string(kit), dir}
}

// startTrialFromKit starts three nodes as the chart does, and logs in as the kit's administrator.
func startTrialFromKit(t *testing.T, kit recoveryKit, endpoint string) nodeCLI {
	var secret struct{ StringData map[string]string }
	noError(t, yaml.Unmarshal([]byte(kit.text), &secret))
	secret.StringData["AWS_ENDPOINT_URL"] = endpoint

	c := cluster.NewWith(t, cluster.Options{
		Nodes:    3,
		Patience: 3,
		Config:   recommendedConfig,
		Env:      environ(secret.StringData),
		Wrap:     func(_ int, command []string) []string { return append(command, "-trial=true") },
	})
	s := newCLI(t, c)

	// The first node of retry_join restores.
	editConfig(t, s.node, "retry_join {", fmt.Sprintf("retry_join { leader_api_addr = %q }\nretry_join {", s.node.Addr))
	noError(t, s.node.Restart(t.Context()))
	_, err := c.Leader(t.Context())
	noError(t, err)

	password := regexp.MustCompile(`admin: (\w+)`).FindStringSubmatch(kit.text)[1]
	c.Keys = &cluster.Keys{Root: s.ok("", "login -token-only -method=userpass username=admin password="+password)}
	noError(t, c.AwaitVoters(t.Context(), 3))
	return s
}

// countConnections listens on loopback, and forwards to target. Without a target, it discards what it receives.
func countConnections(t *testing.T, target string) (address string, count *atomic.Int64) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	t.Cleanup(func() { listener.Close() })

	count = new(atomic.Int64)
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			count.Add(1)
			go forwardConnection(client, target)
		}
	}()
	return listener.Addr().String(), count
}

func forwardConnection(client net.Conn, target string) {
	defer client.Close()
	if target == "" {
		io.Copy(io.Discard, client)
		return
	}

	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	go io.Copy(client, server)
	io.Copy(server, client)
}

// nodeCLI runs commands against one node of a cluster.
type nodeCLI struct {
	t       *testing.T
	cluster *cluster.Cluster
	node    *cluster.Node
}

func newCLI(t *testing.T, c *cluster.Cluster) nodeCLI { return nodeCLI{t, c, c.Nodes[0]} }

func (s nodeCLI) ok(pattern, line string, args ...string) string {
	s.t.Helper()
	out, err := s.run(line, args)
	if err != nil || !regexp.MustCompile(pattern).MatchString(out) {
		s.t.Fatalf("%s: want %q, got %v:\n%s", line, pattern, err, out)
	}
	return out
}

func (s nodeCLI) fails(text, line string, args ...string) {
	s.t.Helper()
	if out, err := s.run(line, args); err == nil || !strings.Contains(out, text) {
		s.t.Errorf("%s: want an error with %q, got %v:\n%s", line, text, err, out)
	}
}

func (s nodeCLI) run(line string, args []string) (string, error) {
	cmd := s.cluster.Vault(s.t.Context(), s.node, append(strings.Fields(line), args...)...)
	if keys := s.cluster.Keys; keys != nil {
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+keys.Root)
	}
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// restart waits until the node serves requests again.
func (s nodeCLI) restart() {
	s.t.Helper()
	noError(s.t, s.node.Restart(s.t.Context()))
	noError(s.t, s.cluster.Unseal(s.t.Context(), s.node))
	poll.Within(s.t, poll.Timeout, func() error {
		_, err := s.run("token lookup", nil)
		return err
	})
}

func editConfig(t *testing.T, n *cluster.Node, old, replacement string) {
	t.Helper()
	text, err := os.ReadFile(n.Config)
	noError(t, err)
	noError(t, os.WriteFile(n.Config, []byte(strings.Replace(string(text), old, replacement, 1)), 0o600))
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
