//go:build integration

package doctor_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestLostNodes(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 3})
	s.on(1).passes(doctor.Nodes)

	must(t, s.Nodes[2].Pause())
	s.on(1).finds(doctor.Nodes, doctor.Critical, "node_unreachable", "vault-2")
	s.Nodes[2].Kill()
	for _, check := range []string{doctor.Power, doctor.Audit, doctor.Resources} {
		s.affects(check, doctor.Unknown, "node_unreachable")
	}
	s.exports(`vault_doctor_status{check="nodes"} 3`)

	must(t, s.Nodes[2].Restart(t.Context()))
	s.on(2).finds(doctor.Nodes, doctor.Critical, "node_sealed", "This node")
	s.on(2).finds(doctor.Backup, doctor.Unknown, "not_checked", "")
	fix := s.finds(doctor.Nodes, doctor.Critical, "node_sealed", "vault-2").Fix
	for _, share := range s.Keys.Shares[:3] {
		s.sh(fix + " " + share)
	}
	s.passes(doctor.Nodes)

	s.Nodes[0].Kill()
	s.Nodes[1].Kill()
	s.on(2).finds(doctor.Nodes, doctor.Critical, "no_leader", "quorum")
	s.finds(doctor.Nodes, doctor.Unknown, "not_checked", "connection refused")
}

func TestReportNeedsGrant(t *testing.T) {
	t.Parallel()
	root := start(t, cluster.Options{})
	root.sh(`vault namespace create team; for ns in "" team; do echo 'path "sys/doctor" { capabilities = ["read"] }' | vault policy write -namespace="$ns" doctor -; done`)
	user := root
	for _, flags := range []string{"-policy=default", "-policy=doctor -namespace=team"} {
		user.token = root.sh("vault token create -field=token " + flags)
		user.finds(doctor.Nodes, doctor.Unknown, "permission_denied", "sys/doctor")
	}
	if out, code := user.run("vault read -namespace=team sys/doctor"); code == 0 {
		t.Errorf("a namespace has the report: %s", out)
	}
	user.token = root.sh("vault token create -field=token -policy=doctor")
	user.finds(doctor.Nodes, doctor.Warning, "too_few_nodes", "1 voter")
}

func TestDevelopmentServerIsNotScolded(t *testing.T) {
	t.Parallel()
	c := cluster.New(t, 1)
	s := site{c, t, c.Nodes[0], "root"}
	s.finds(doctor.Nodes, doctor.Critical, "node_uninitialized", "")
	s.node.Kill()
	dev, err := c.Run("dev", c.Vault(t.Context(), s.node, "server", "-dev", "-dev-root-token-id=root", "-dev-listen-address="+strings.TrimPrefix(s.node.Addr, "http://")))
	must(t, err)
	defer dev.Kill()
	poll.Until(t, "the server has started", func() bool { return s.report().Status == doctor.Development })
	if out := s.sh("vault operator doctor"); strings.Contains(out, "\n") {
		t.Errorf("want one line, got %s", out)
	}
}

func TestAdviceOnMachinesAndBrokenSeal(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 3, Config: fmt.Sprintf("audit_directories = [%q]", t.TempDir())})
	s.sh(s.finds(doctor.Audit, doctor.Warning, "audit_missing", "vault-0, vault-1, vault-2").Fix)
	s.backUpTo(s3test.New(t).Access)

	key := t.TempDir() + "/unseal.key"
	steps := strings.Split(s.finds(doctor.Power, doctor.Warning, "manual_unseal", "needs a person").Fix, "\n")
	s.sh(strings.ReplaceAll(steps[1], "<KEY_FILE>", key))
	for _, n := range s.Nodes {
		s.sh("cp " + key + " " + key + n.Name)
		s.sh(strings.NewReplacer("<KEY_FILE>", key+n.Name, "<CONFIG_FILE>", n.Config).Replace(steps[2]))
		must(t, syscall.Kill(n.PID(), syscall.SIGHUP))
	}
	poll.Until(t, "all nodes have the seal", func() bool { return strings.Count(s.sh("vault operator seals status"), " healthy") == 6 })
	apply, _, _ := strings.Cut(s.finds(doctor.Power, doctor.Warning, "seal_change_pending", "").Fix, ";")
	var change struct{ Nonce string }
	must(t, json.Unmarshal([]byte(s.sh(apply+" -init -format=json")), &change))
	for _, share := range s.Keys.Shares[:3] {
		s.sh(apply + " -nonce=" + change.Nonce + " " + share)
	}
	s.passes(doctor.Nodes, doctor.Power, doctor.Backup, doctor.Access, doctor.Audit, doctor.Resources)
	out, _ := s.run("vault operator doctor")
	if t.Log(out); strings.Count(out, "\n") > 24 {
		t.Error("a healthy report is longer than a screen")
	}

	must(t, os.Rename(key+"vault-1", key+".lost"))
	s.finds(doctor.Power, doctor.Critical, "seal_unhealthy", "vault-1 would stay sealed")
	must(t, os.Rename(key+".lost", key+"vault-1"))
	s.passes(doctor.Power)
}

func TestNoKeyHoldersAndNoSeal(t *testing.T) {
	t.Parallel()
	key := writeFile(t, "unseal.key", strings.Repeat("ab", 32))
	c := cluster.NewWith(t, cluster.Options{Config: `
seal "static" {
  current_key_id = "1"
  current_key    = "file://` + key + `"
}
emergency_token_file = "` + key + `.token"
initialize "base" {
  request "userpass" {
    operation = "update"
    path      = "sys/auth/userpass"
    data      = { type = "userpass" }
  }
}`})
	s := site{Cluster: c, t: t, node: c.Nodes[0]}
	poll.Within(t, poll.Timeout, func() error {
		token, err := os.ReadFile(key + ".token")
		s.token = string(token)
		return err
	})
	s.backUpTo(s3test.New(t).Access)
	s.passes(doctor.Backup)
	if found := s.report().Check(doctor.Access).Findings; len(found) != 1 || found[0].Code != "emergency_token_enabled" {
		t.Errorf("with a working seal, the findings are %+v", found)
	}

	must(t, os.Remove(key))
	s.exports(`vault_doctor_findings{check="access",code="no_way_in",severity="critical"} 1`) // before any command refreshes the report
	s.finds(doctor.Access, doctor.Critical, "no_way_in", "Nobody has recovery keys")
	s.affects(doctor.Backup, doctor.Critical, "seal_unhealthy")
}
