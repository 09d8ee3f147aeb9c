//go:build integration

package doctor_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// localMachine runs a fix's remote commands here. Its systemctl only names a process in /proc, so the test restarts the node itself.
const localMachine = `ssh() { shift; eval "$*"; }; sudo() { "$@"; }; systemctl() { echo self; }` + "\n"

var staticSeal = `
seal "static" {
  current_key_id = "1"
  current_key    = "` + strings.Repeat("ab", 32) + `"
}
`

// accessSummary waits until the access check is ok, and its summary contains text.
func (s site) accessSummary(text string) (summary string) {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		check := s.report().Check(doctor.Access)
		summary = check.Summary
		if !strings.Contains(summary, text) {
			return fmt.Errorf("want a summary with %q, got %+v", text, check)
		}
		return nil
	})
	return summary
}

func (s site) restartNode() {
	s.t.Helper()
	must(s.t, s.node.Terminate())
	must(s.t, s.node.Restart(s.t.Context()))
}

func (s site) appendConfig(text string) {
	s.t.Helper()
	s.sh("echo '\n" + text + "' >>" + s.node.Config)
}

func (s site) sharesAreEnough() bool {
	s.token = ""
	_, code := s.run("echo " + strings.Join(s.Keys.Shares[:3], " ") + " | vault operator generate-root -all-keys -")
	return code == 0
}

func TestRootTokenAdvice(t *testing.T) {
	t.Parallel()
	guardedSocket := `
listener "unix" {
  address = "` + socketdir.New(t) + `/api"
  disable_unauthed_generate_root_endpoints = true
}
enable_unauthenticated_access = ["generate-root"]`
	s := start(t, cluster.Options{Nodes: 2, Node: func(i int) string { return []string{guardedSocket, ""}[i] }})

	summary := s.accessSummary("while node vault-0 is active. If you are locked out, restart nodes vault-0, vault-1 with")
	if !s.sharesAreEnough() || s.on(1).sharesAreEnough() {
		t.Fatal("only the active node must accept the shares alone")
	}

	steps := regexp.MustCompile(`with (enable_.*\])\. First remove (\w+) on node vault-0\.$`).FindStringSubmatch(summary)
	if steps == nil {
		t.Fatal(summary)
	}
	s.on(1).appendConfig(steps[1])
	s.sh("sed -i /" + steps[2] + "/d " + s.node.Config)
	for i, n := range s.Nodes {
		s.on(i).restartNode()
		must(t, s.Unseal(t.Context(), n))
	}

	s.accessSummary("key shares alone.")
	for i := range s.Nodes {
		poll.Until(t, "the shares are enough", s.on(i).sharesAreEnough)
	}

	s.sh("VAULT_TOKEN= vault operator generate-root -init")
	s.accessSummary("1 root token generation in progress")
	s.sh("vault operator generate-root -init")
}

func TestAbandonedCeremonies(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})

	begin := func(command, flags string, shares int) string {
		t.Helper()
		var started struct{ Nonce string }
		must(t, json.Unmarshal([]byte(s.sh("vault operator "+command+" -init -format=json "+flags+" 2>/dev/null")), &started))
		for _, share := range s.Keys.Shares[:shares] {
			s.sh("vault operator " + command + " -nonce=" + started.Nonce + " " + share)
		}
		return started.Nonce
	}
	cancel := func(nonce, code, progress string) {
		t.Helper()
		found := s.report().Check(doctor.Access).Findings
		if len(found) != 1 || found[0].Code != code || !strings.Contains(found[0].Message, progress) || strings.Contains(fmt.Sprint(found), nonce) {
			t.Fatalf("want %s with %q and no nonce, got %+v", code, progress, found)
		}
		s.sh(found[0].Fix)
		s.passes(doctor.Access)
	}

	const newKeys = "-key-shares=2 -key-threshold=2 -verify"
	cancel(begin("generate-root", "", 1), "generate_root_in_progress", "1 of 3")
	cancel(begin("rekey", newKeys, 0), "rekey_in_progress", "0 of 3")
	cancel(begin("rekey", newKeys, 3), "rekey_unverified", "0 of 2")

	s.appendConfig("enable_multiseal = true" + strings.Replace(staticSeal, "{", "{\npriority = 1", 1) + `seal "shamir" {}`)
	must(t, syscall.Kill(s.node.PID(), syscall.SIGHUP))
	s.finds(doctor.Power, doctor.Warning, "seal_change_pending", "")
	cancel(begin("seals apply", "", 1), "seals_apply_in_progress", "1 of 3")

	begin("seals apply", "", 3)
	cancel(begin("rekey -target=recovery", newKeys, 0), "rekey_in_progress", "0 of 3")
}

func TestEmergencyTokenAdvice(t *testing.T) {
	t.Parallel()
	file := t.TempDir() + "/root token"
	setting := `emergency_token_file = "` + file + `"`
	c := cluster.NewWith(t, cluster.Options{Config: staticSeal + setting + `
initialize "base" {
  request "userpass" {
    operation = "update"
    path      = "sys/auth/userpass"
    data      = { type = "userpass" }
  }
}`})
	s := site{Cluster: c, t: t, node: c.Nodes[0]}

	// awaitToken returns the emergency token, and the fix once that names its file.
	awaitToken := func() (emergency site, fix string) {
		emergency = s
		poll.Within(t, poll.Timeout, func() error {
			token, err := os.ReadFile(file)
			emergency.token = string(token)
			return err
		})
		poll.Until(t, "the fix names the file", func() bool {
			fix = emergency.finds(doctor.Access, doctor.Warning, "emergency_token_enabled", "vault-0").Fix
			return strings.Contains(fix, file)
		})
		return emergency, fix
	}
	runFix := func(emergency site, fix string) {
		t.Helper()
		s.sh(localMachine + strings.ReplaceAll(fix, "<CONFIG_FILE>", s.node.Config))
		if _, code := emergency.run("vault token lookup"); code == 0 {
			t.Fatal("the emergency token is still valid")
		}
	}

	emergency, fix := awaitToken()
	s.token = emergency.sh("vault token create -orphan -ttl=30m -field=token")
	runFix(emergency, fix)
	s.restartNode()
	s.accessSummary("set emergency_token_file on node vault-0, and restart it")

	s.appendConfig(setting)
	s.restartNode()
	emergency, _ = awaitToken()
	s.sh("sed -i /emergency_token_file/d " + s.node.Config)
	s.restartNode()
	s.finds(doctor.Access, doctor.Warning, "emergency_token_left", "vault-0")

	pod := doctor.Member{Active: true, Address: "vault-0.vault-internal:8201", Local: &doctor.Local{Access: &doctor.NodeAccess{EmergencyFiles: []string{file}}}}
	inPod := doctor.Evaluate(doctor.Facts{Namespace: "vault", Members: []doctor.Member{pod}}).Check(doctor.Access).Findings[0].Fix
	runFix(emergency, strings.ReplaceAll(inPod, "kubectl exec -it -n vault vault-0 -- ", ""))
	s.passes(doctor.Access)

	s.sh("vault operator rekey -init -first -target=recovery")
	s.sh(s.finds(doctor.Access, doctor.Warning, "rekey_unverified", "not valid yet").Fix)
	s.passes(doctor.Access)
}

func TestStandbyListenerRequiresToken(t *testing.T) {
	t.Parallel()
	configs := []string{`enable_unauthenticated_access = ["generate-root", "rekey"]`, ""}
	active := start(t, cluster.Options{Nodes: 2, Node: func(i int) string { return configs[i] }})
	standby := active.on(1)

	for _, command := range []string{"vault operator generate-root -status", "vault operator rekey -status"} {
		active.sh("VAULT_TOKEN= " + command)
		standby.sh(command)
		if out, _ := standby.run("VAULT_TOKEN= " + command); !strings.Contains(out, "403") {
			t.Errorf("%s needs no token on the standby: %s", command, out)
		}
	}
}
