//go:build services

// Package cloudseal_test runs real servers under the gcpckms and azurekeyvault seals, against the stand-ins of test/helpers/cloudtest.
//
// The snapshots in testdata are from Vault 2.0.1, which ran under each seal against the same stand-ins.
// azure-key.der is the stand-in's key in that run.
package cloudseal_test

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cloudtest"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// site is one server and its cloud.
type site struct {
	*testing.T
	cloud   *cloudtest.Cloud
	cluster *cluster.Cluster
	node    *cluster.Node
	token   string
}

// stanza configures a seal with workload identity, as the chart does.
func stanza(kind string, cloud *cloudtest.Cloud, key string) string {
	if kind == "gcpckms" {
		return fmt.Sprintf("seal %q {\n project = \"my-project\"\n region = \"global\"\n key_ring = \"strongroom\"\n crypto_key = %q\n endpoint = %q\n credentials = %q\n}\n",
			kind, key, cloud.URL, cloud.File(cloud.Federation(false)))
	}
	return fmt.Sprintf("seal %q {\n vault_name = \"my-vault\"\n key_name = %q\n endpoint = %q\n}\n", kind, key, cloud.URL)
}

func environment(cloud *cloudtest.Cloud) []string {
	return append(cloud.Env(), "AZURE_TENANT_ID="+cloudtest.Tenant, "AZURE_CLIENT_ID="+cloudtest.ClientID, "AZURE_FEDERATED_TOKEN_FILE="+cloud.TokenFile)
}

// newSite initializes a server, and writes a secret.
func newSite(t *testing.T, cloud *cloudtest.Cloud, config string) *site {
	s := &site{T: t, cloud: cloud, cluster: cluster.NewWith(t, cluster.Options{Config: config, Env: environment(cloud), Patience: 1})}
	s.node = s.cluster.Nodes[0]
	var keys struct {
		Token string `json:"root_token"`
	}
	s.must(json.Unmarshal([]byte(s.vault("operator", "init", "-format=json")), &keys))
	s.token = keys.Token
	s.await("Success", "secrets", "enable", "kv")
	s.vault("write", "kv/db", "password=written-before")
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) try(args ...string) (string, error) {
	cmd := s.cluster.Vault(s.Context(), s.node, args...)
	cmd.Env = append(append(cmd.Env, environment(s.cloud)...), "VAULT_TOKEN="+s.token)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *site) vault(args ...string) string {
	s.Helper()
	out, err := s.try(args...)
	if err != nil {
		s.Fatalf("vault %v: %v\n%s", args, err, out)
	}
	return out
}

func (s *site) awaitText(want string, read func() string) {
	s.Helper()
	poll.Within(s.T, poll.Timeout, func() error {
		if got := read(); !strings.Contains(got, want) {
			return fmt.Errorf("no %q in:\n%s", want, got)
		}
		return nil
	})
}

func (s *site) await(want string, args ...string) {
	s.Helper()
	s.awaitText(want, func() string { out, _ := s.try(args...); return out })
}

func (s *site) logs(want string) {
	s.Helper()
	s.awaitText(want, s.node.Tail)
}

func (s *site) serves() {
	s.Helper()
	s.await("written-before", "read", "kv/db")
}

// restart kills the server, and starts it with an empty log.
func (s *site) restart() {
	s.Helper()
	s.node.Kill()
	s.must(os.Truncate(s.node.Log(), 0))
	s.must(s.node.Restart(s.Context()))
}

func eachSeal(t *testing.T, test func(t *testing.T, kind string, cloud *cloudtest.Cloud)) {
	t.Parallel()
	for _, kind := range []string{"gcpckms", "azurekeyvault"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, kind, cloudtest.New(t))
		})
	}
}

func TestCloudSealRestartsAndNamesItsFaults(t *testing.T) {
	eachSeal(t, func(t *testing.T, kind string, cloud *cloudtest.Cloud) {
		s := newSite(t, cloud, stanza(kind, cloud, "unseal"))
		s.restart()
		s.serves()
		for _, step := range []struct {
			fault cloudtest.Fault
			log   string
		}{
			{cloudtest.Unreachable, "Check DNS"}, {cloudtest.Refuses, "returned 403"},
			{cloudtest.Garbage, "not the expected JSON"}, {cloudtest.Deleted, "returned 404"}, {cloudtest.Disabled, "Enable that"},
		} {
			cloud.Fail(step.fault)
			s.restart()
			s.logs(step.log)
			if out, err := s.try("read", "kv/db"); err == nil || strings.Contains(s.node.Tail(), "access-token-") {
				t.Fatalf("%s: the server is unsealed, or has logged a token:\n%s", step.fault, out)
			}
		}
		cloud.Fail(cloudtest.None)
		s.serves() // by a retry

		cloud.Rotate("unseal")
		s.restart()
		s.logs("newest key")
		cloud.Disable("unseal", 1)
		s.restart()
		s.serves()
	})
}

func TestNextSealOpensWhenACloudFails(t *testing.T) {
	eachSeal(t, func(t *testing.T, kind string, cloud *cloudtest.Cloud) {
		static := fmt.Sprintf("seal \"static\" {\n current_key_id = \"1\"\n current_key = %q\n}\n", strings.Repeat("5a", 32))
		s := newSite(t, cloud, "enable_multiseal = true\n"+stanza(kind, cloud, "unseal")+static)
		for fault, problem := range map[cloudtest.Fault]string{cloudtest.Slow: "timeout", cloudtest.Garbage: "bad response", cloudtest.Deleted: "key missing"} {
			cloud.Fail(fault)
			s.restart()
			s.serves()
			s.await(problem, "operator", "seals", "status")
		}
	})
}

// importRecordedKey makes the key of the recorded data an older version of "unseal".
func importRecordedKey(t *testing.T, cloud *cloudtest.Cloud) {
	der, readErr := os.ReadFile("testdata/azure-key.der")
	key, err := x509.ParsePKCS1PrivateKey(der)
	if err != nil {
		t.Fatal(readErr, err)
	}
	cloud.Import("unseal", key)
	cloud.Rotate("unseal")
}

func TestImportOfVaultUnderACloudSeal(t *testing.T) {
	eachSeal(t, func(t *testing.T, kind string, cloud *cloudtest.Cloud) {
		s := newSite(t, cloud, stanza(kind, cloud, "other"))
		importRecordedKey(t, cloud)
		snapshot, err := filepath.Abs("testdata/" + kind + ".snap")
		s.must(err)
		config := func(key string) string { return "-seal-config=" + cloud.File(stanza(kind, cloud, key)) }
		want := map[string]string{"gcpckms": "the data was encrypted with the key", "azurekeyvault": "The data needs version"}[kind]
		if out, err := s.try("operator", "import", config("other"), snapshot); err == nil || !strings.Contains(out, want) {
			t.Errorf("with another key: %v\n%s", err, out)
		}
		t.Log(s.vault("operator", "import", config("unseal"), snapshot))
		if got := s.vault("read", "-field=password", "old/db"); strings.TrimSpace(got) != "from-"+kind {
			t.Errorf("imported %q", got)
		}
	})
}
