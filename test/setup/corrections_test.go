package setup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const (
	oldValues   = `{"config":"1","pod":"1"}`
	newConfig   = `{"config":"2","pod":"1"}`
	newPodSpec  = `{"config":"1","pod":"2"}`
	trialValues = `{"config":"1","pod":"2","trial":true}`

	// startContainer reads the variables at each start, as the kubelet and the chart's script do.
	startContainer = `export VAULT_K8S_REVISION="$(cat "$0/config/revision")" BACKUP_URL="$(cat "$0/recovery/BACKUP_URL")"; exec "$@"`
)

// chartServer is a server with volumes of its own. The test plays its kubelet.
type chartServer struct {
	*cluster.Node
	t      *testing.T
	dir    string
	client *api.Client
}

// newChartServers returns stopped servers, of which the first restores.
func newChartServers(t *testing.T, s3 s3test.Access, count int) []*chartServer {
	servers := make([]*chartServer, count)
	for i := range servers {
		s := &chartServer{t: t, dir: t.TempDir()}
		s.set("config/revision", oldValues)
		s.set("recovery/BACKUP_URL", s3.URL("empty"))
		servers[i] = s
	}

	c := cluster.NewWith(t, cluster.Options{
		Nodes: count,
		Env:   append(s3.Environ(), "KUBERNETES_SERVICE_HOST="),
		Node:  func(i int) string { return fmt.Sprintf(config, servers[i].dir) },
		Wrap: func(i int, command []string) []string {
			dir := servers[i].dir
			return append([]string{
				"env", "VAULT_K8S_POD_CHECKSUM=1", "VAULT_K8S_CONFIG_DIR=" + dir + "/config",
				`VAULT_K8S_SOURCES=[{"dir":"` + dir + `/recovery","keys":[{"name":"BACKUP_URL","env":"BACKUP_URL"}]}]`,
				"sh", "-c", startContainer, dir,
			}, command...)
		},
	})

	for i, s := range servers {
		s.Node = c.Nodes[i]
		s.Kill()

		text, err := os.ReadFile(s.Config)
		s.check(err)
		joinFirst := fmt.Sprintf("retry_join { leader_api_addr = %q }\nretry_join", c.Nodes[0].Addr)
		s.set("config/extraconfig-from-values.hcl", strings.Replace(string(text), "retry_join", joinFirst, 1))
		s.Config = filepath.Join(s.dir, "config/extraconfig-from-values.hcl")

		s.set("recovery/BACKUP_URL", s3.URL("kit"))
		s.client, err = s.Client("")
		s.check(err)
	}
	return servers
}

func (s *chartServer) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// set replaces a file atomically.
func (s *chartServer) set(name, text string) {
	path := filepath.Join(s.dir, name)
	s.check(os.MkdirAll(filepath.Dir(path), 0o700))
	s.check(os.WriteFile(path+".new", []byte(text), 0o600))
	s.check(os.Rename(path+".new", path))
}

func (s *chartServer) setKey(digit string) { s.set("recovery/UNSEAL_KEY", strings.Repeat(digit, 64)) }

func (s *chartServer) start() {
	s.Kill()
	s.check(s.Restart(s.t.Context()))
}

func (s *chartServer) awaitRestart() {
	s.t.Helper()
	poll.Until(s.t, "the server exits", func() bool { return !s.Running() })
	s.awaitLog("Kubernetes restarts this server")
	s.start()
}

func (s *chartServer) awaitLog(want string) {
	s.t.Helper()
	poll.Until(s.t, "the log has "+want, func() bool {
		log, _ := os.ReadFile(s.Log())
		return strings.Contains(string(log), want)
	})
}

func (s *chartServer) awaitStatus(want string) {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		status, err := s.client.Sys().SealStatus()
		if err != nil {
			return err
		}
		if text := fmt.Sprintf("%+v", status); !strings.Contains(text, want) {
			return fmt.Errorf("the status lacks %q: %s", want, text)
		}
		return nil
	})
}

func TestCorrectionsDuringRecovery(t *testing.T) {
	s3 := s3test.New(t)
	lost := newPod(t, s3.Access, "1")
	lost.setup(t, "", "2m")
	lost.vault(t, "s3://", "operator", "raft", "snapshot", "backup", "recommended")
	lost.Nodes[0].Kill()

	run := func(name string, count int, test func(s3 *s3test.Server, servers []*chartServer)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := s3test.New(t)
			for _, key := range s3.Keys() {
				own.SetObject(key, s3.Object(key))
			}
			test(own, newChartServers(t, own.Access, count))
		})
	}

	run("the key", 1, func(_ *s3test.Server, servers []*chartServer) {
		s := servers[0]
		s.start() // without a key
		s.awaitStatus("was restored")
		s.setKey("x")
		s.awaitLog("cannot use the changed files")
		s.setKey("2")
		s.awaitLog("is not the key that sealed")

		s.set("config/revision", trialValues)
		s.setKey("1")
		s.awaitLog(`error="server.trial is now true`)
		s.awaitStatus("Sealed:true")
		s.set("config/revision", oldValues)
		s.awaitStatus("Sealed:false")
	})

	run("entered shares and invalid values", 1, func(_ *s3test.Server, servers []*chartServer) {
		s := servers[0]
		s.start()
		s.awaitStatus("was restored")
		_, err := s.client.Sys().Unseal(strings.Repeat("01", 33))
		s.check(err)

		valid, err := os.ReadFile(s.Config)
		s.check(err)
		s.set("config/extraconfig-from-values.hcl", "{{")
		s.set("config/revision", newConfig)
		s.awaitStatus("could not start")
		s.set("config/extraconfig-from-values.hcl", string(valid))
		s.awaitStatus("would discard the key shares")

		_, err = s.client.Sys().ResetUnsealProcess()
		s.check(err)
		s.awaitRestart()
		s.awaitStatus("was restored")
	})

	run("the Secret", 2, func(s3 *s3test.Server, servers []*chartServer) {
		first, second := servers[0], servers[1]
		for _, s := range servers {
			s.setKey("1")
			s.set("recovery/BACKUP_URL", "s3://mistyped/kit")
			s.start()
		}
		first.set("recovery/BACKUP_URL", "not a URL")
		first.awaitStatus("could not start")

		first.set("recovery/BACKUP_URL", s3.URL("kit"))
		first.awaitRestart()
		first.awaitStatus("Sealed:false")
		second.awaitStatus("Sealed:false") // its delay is bounded
	})

	run("an outdated pod, and a peer with data", 2, func(_ *s3test.Server, servers []*chartServer) {
		first, second := servers[0], servers[1]
		first.setKey("1")
		second.setKey("2")
		first.start()
		first.awaitStatus("only 1 of 2")
		first.set("config/revision", newPodSpec)
		second.start()
		first.awaitStatus("may be outdated")
		first.awaitStatus("kubectl delete pod")

		first.set("config/revision", oldValues)
		second.awaitLog("is not the key that sealed")
		second.setKey("1")
		second.awaitStatus("Sealed:false")

		first.Kill()
		first.check(os.RemoveAll(first.Data))
		first.setKey("2")
		first.start()
		first.set("config/revision", newConfig)
		second.set("config/revision", newConfig)
		first.awaitStatus("does not restart itself")
		second.awaitStatus("Sealed:false")
	})
}
