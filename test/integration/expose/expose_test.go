//go:build charts

// Package expose tests server.expose with the real Traefik.
package expose

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/traefiktest"
)

const (
	public    = "https://" + traefiktest.Host
	colleague = "127.0.0.2"
	stranger  = "127.0.0.3"
)

// caller sends API requests to one address.
type caller struct {
	client  *http.Client
	address string
	header  http.Header
}

func through(t *testing.T, s *traefiktest.Site, source string) caller {
	return caller{s.Client(t, source), public, http.Header{}}
}

func inside(n *cluster.Node) caller { return caller{http.DefaultClient, n.Addr, http.Header{}} }

func (c caller) with(header, value string) caller {
	c.header = c.header.Clone()
	c.header.Set(header, value)
	return c
}

// want sends a request such as "PUT sys/init", checks the status, and returns the body.
func (c caller) want(t *testing.T, status int, request, body string) string {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, c.address+"/v1/"+path, strings.NewReader(body))
	check(t, err)
	req.Header = c.header

	response, err := c.client.Do(req)
	check(t, err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	check(t, err)
	if response.StatusCode != status {
		t.Fatalf("%s: %s %s, want %d", request, response.Status, text, status)
	}
	return string(text)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestExpose(t *testing.T) {
	auditLog := filepath.Join(t.TempDir(), "audit.log")
	config := fmt.Sprintf("enable_unauthenticated_access = [\"generate-root\"]\naudit \"file\" \"main\" { file_path = %q }", auditLog)
	s := traefiktest.Start(t, cluster.Options{Nodes: 2, Patience: 3, Config: config})

	// The chart's Service has no endpoint in this state. Its label can be out of date, so the servers must refuse too.
	t.Run("empty", func(t *testing.T) { testNoSetup(t, s) })

	check(t, s.Ready(t.Context()))
	leader, err := s.Leader(t.Context())
	check(t, err)
	root := inside(leader).with("X-Vault-Token", s.Keys.Root)
	root.want(t, 204, "POST sys/auth/userpass", `{"type":"userpass"}`)

	t.Run("only Traefik connects", func(t *testing.T) { testOnlyTraefik(t, s) })
	t.Run("audit", func(t *testing.T) { testAudit(t, s, auditLog) })
	t.Run("rate limit", func(t *testing.T) { testRateLimit(t, s, root) })
	t.Run("certificate login", func(t *testing.T) { testCertificateLogin(t, s, root) })

	active := slices.Index(s.Nodes, leader)
	for name, node := range map[string]int{"active": active, "standby": 1 - active} {
		t.Run(name, func(t *testing.T) {
			routeTo(t, s, node)
			testKeyShares(t, s)
			testLockout(t, s, root, name)
			testEvents(t, s, root, name)
		})
	}

	t.Run("new CA", func(t *testing.T) { testNewCA(t, s) })
	t.Run("source ranges", func(t *testing.T) { testSourceRanges(t, s) })

	t.Run("sealed", func(t *testing.T) {
		routeTo(t, s, active)
		root.want(t, 204, "PUT sys/seal", "")
		testNoSetup(t, s)
	})
}

// routeTo returns once Traefik sends requests to that node.
func routeTo(t *testing.T, s *traefiktest.Site, node int) {
	t.Helper()
	client := s.Client(t, colleague)
	s.Kubectl(t, "delete", "endpointslice/vault-public")
	traefiktest.Await(t, client, http.StatusServiceUnavailable)

	s.RouteTo(t, node)
	traefiktest.Await(t, client, http.StatusOK)
}

func testNoSetup(t *testing.T, s *traefiktest.Site) {
	c := through(t, s, stranger)
	before := c.want(t, 200, "GET sys/init", "")

	for path, body := range map[string]string{
		"sys/init":                    `{"secret_shares":1,"secret_threshold":1}`,
		"sys/unseal":                  `{"reset":true}`,
		"sys/storage/import-in-place": `{}`,
		"sys/storage/raft/join":       fmt.Sprintf(`{"leader_api_addr":%q}`, s.Nodes[1].Addr),
	} {
		c.want(t, 403, "PUT "+path, body)
	}
	if s.Keys == nil { // later, these need a token
		c.want(t, 403, "PUT sys/storage/raft/snapshot-force", "x")
	}

	if after := c.want(t, 200, "GET sys/init", ""); after != before {
		t.Errorf("sys/init changed from %s to %s", before, after)
	}
}

func testKeyShares(t *testing.T, s *traefiktest.Site) {
	c := through(t, s, stranger)
	for _, path := range []string{"sys/generate-root/attempt", "sys/rekey/init", "sys/storage/raft/bootstrap/challenge"} {
		c.want(t, 403, "PUT "+path, "{}")
	}

	for _, n := range s.Nodes {
		inside(n).want(t, 200, "GET sys/generate-root/attempt", "")
	}
}

func testOnlyTraefik(t *testing.T, s *traefiktest.Site) {
	pod := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	response, err := pod.Get("https://" + s.Listeners[0] + "/v1/sys/seal-status")
	if err == nil {
		response.Body.Close()
		t.Errorf("a client without a certificate got %s", response.Status)
	}

	req, err := http.NewRequest(http.MethodGet, "http://"+s.Web+"/v1/sys/seal-status", nil)
	check(t, err)
	req.Host = traefiktest.Host
	response, err = http.DefaultClient.Do(req)
	check(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusNotFound {
		t.Errorf("plain HTTP got %s", response.Status)
	}
}

func testAudit(t *testing.T, s *traefiktest.Site, auditLog string) {
	const claimed = "198.51.100.7"
	for path, c := range map[string]caller{"public": through(t, s, stranger), "private": inside(s.Nodes[0])} {
		c = c.with("X-Forwarded-For", claimed).with("X-Real-Ip", claimed).with("X-Strongroom-Remote", claimed+":1")
		c.want(t, 403, "GET cubbyhole/"+path, "")
	}

	log, err := os.ReadFile(auditLog)
	check(t, err)
	recorded := map[string]string{}
	for line := range strings.Lines(string(log)) {
		var entry struct {
			Request struct {
				Path   string
				Remote string `json:"remote_address"`
			}
		}
		check(t, json.Unmarshal([]byte(line), &entry))
		recorded[entry.Request.Path] = entry.Request.Remote
	}

	for path, want := range map[string]string{"cubbyhole/public": stranger, "cubbyhole/private": "127.0.0.1"} {
		if recorded[path] != want {
			t.Errorf("%s was recorded from %q, want %s", path, recorded[path], want)
		}
	}
}

func testRateLimit(t *testing.T, s *traefiktest.Site, root caller) {
	root.want(t, 204, "POST sys/quotas/rate-limit/one", `{"path":"cubbyhole/","rate":1,"interval":"1h"}`)
	defer root.want(t, 204, "DELETE sys/quotas/rate-limit/one", "")

	through(t, s, stranger).want(t, 403, "GET cubbyhole/a", "")
	through(t, s, stranger).with("X-Forwarded-For", "198.51.100.7").want(t, 429, "GET cubbyhole/a", "")
	through(t, s, colleague).want(t, 403, "GET cubbyhole/a", "")
}

// An auth method that trusts the servers' CA must not take Traefik's certificate for the client's.
func testCertificateLogin(t *testing.T, s *traefiktest.Site, root caller) {
	ca := s.Kubectl(t, "get", "secret/vault-tls", "-o", `go-template={{index .data "ca.crt" | base64decode}}`)
	root.want(t, 204, "POST sys/auth/cert", `{"type":"cert"}`)
	root.want(t, 204, "POST auth/cert/certs/servers", fmt.Sprintf(`{"certificate":%q}`, ca))

	through(t, s, stranger).want(t, 400, "POST auth/cert/login", "")
}

func testLockout(t *testing.T, s *traefiktest.Site, root caller, user string) {
	const right, wrong = `{"password":"correct horse"}`, `{"password":"guess"}`
	root.want(t, 204, "POST auth/userpass/users/"+user, right)
	login := "POST auth/userpass/login/" + user

	guesser := through(t, s, stranger)
	for i := range 5 {
		guesser.with("X-Forwarded-For", fmt.Sprint("198.51.100.", i)).want(t, 400, login, wrong)
	}

	guesser.want(t, 403, login, right)
	through(t, s, colleague).want(t, 200, login, right)
	for _, n := range s.Nodes {
		inside(n).want(t, 200, login, right)
	}
}

func testEvents(t *testing.T, s *traefiktest.Site, root caller, mount string) {
	root.want(t, 204, "POST sys/mounts/"+mount, `{"type":"kv"}`)

	options := &websocket.DialOptions{HTTPClient: s.Client(t, colleague), HTTPHeader: root.header}
	events, _, err := websocket.Dial(t.Context(), public+"/v1/sys/events/subscribe/kv*?json=true", options)
	check(t, err)
	defer events.CloseNow()

	root.want(t, 204, "POST "+mount+"/app", `{"a":"b"}`)
	_, event, err := events.Read(t.Context())
	check(t, err)
	if !strings.Contains(string(event), mount+"/app") {
		t.Errorf("got the event %s", event)
	}
}

// testNewCA replaces the CA as after a theft. Traefik must refuse the servers until they have the new certificate.
func testNewCA(t *testing.T, s *traefiktest.Site) {
	client := s.Client(t, colleague)
	s.Kubectl(t, "delete", "secret", "vault-tls", "vault-tls-ca", "vault-tls-ca-history", "--ignore-not-found")
	s.RunCertificateJob(t)
	traefiktest.Await(t, client, http.StatusInternalServerError)

	s.UpdateVolume(t)
	traefiktest.Await(t, client, http.StatusOK)
}

func testSourceRanges(t *testing.T, s *traefiktest.Site) {
	const ranges = "--set=server.expose.sourceRanges={" + colleague + "/32}"
	setPolicy := func(policy string) {
		s.Apply(t, `{apiVersion: v1, kind: Service, metadata: {name: traefik, namespace: kube-system},
  spec: {type: LoadBalancer, ports: [{port: 443}], externalTrafficPolicy: `+policy+`}}`)
	}

	setPolicy("Cluster")
	out, err := s.Helm(t, ranges).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "externalTrafficPolicy: Local") {
		t.Errorf("ranges that Traefik cannot enforce: %v\n%s", err, out)
	}

	setPolicy("Local")
	s.Upgrade(t, ranges)
	traefiktest.Await(t, s.Client(t, stranger), http.StatusForbidden)
	through(t, s, stranger).with("X-Forwarded-For", colleague).want(t, 403, "GET sys/seal-status", "")
	through(t, s, colleague).want(t, 200, "GET sys/seal-status", "")

	s.Upgrade(t)
	traefiktest.Await(t, s.Client(t, stranger), http.StatusOK)
}
