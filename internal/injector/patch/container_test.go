package patch

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Some JSON patches expect the whole command line in the container's command field, and no args field. These patches work too.
func TestPatchesOfCommand(t *testing.T) {
	const fromMap = "vault agent -config=/vault/configs/config.hcl"
	for _, test := range []struct{ configMap, patch, want string }{
		{omitted, `"replace", "path": "/command/2", "value": "mine"`, "/bin/sh -ec mine"},
		{omitted, `"replace", "path": "/command", "value": ["vault", "agent", "-config=/etc"]`, "vault agent -config=/etc"},
		{omitted, `"replace", "path": "/command", "value": ["/bin/ash", "-c"]`, "/bin/ash -c " + startScript},
		{omitted, `"replace", "path": "/args/0", "value": "mine"`, "/bin/sh -ec mine"},
		{"mine", `"add", "path": "/command/-", "value": "-log-level=debug"`, fromMap + " -log-level=debug"},
		{"mine", `"add", "path": "/args", "value": ["-log-level=debug"]`, fromMap + " -log-level=debug"},
	} {
		pod, _ := inject(t, cluster(true), annotations{"agent-configmap": test.configMap, "agent-json-patch": `[{"op": ` + test.patch + `}]`})
		agent := find(pod, "vault-agent")
		if got := strings.Join(slices.Concat(agent.Command, agent.Args), " "); got != test.want {
			t.Errorf("%s\ngot  %s\nwant %s", test.patch, got, test.want)
		}
	}
}

func TestVariablesKeepTheirIndex(t *testing.T) {
	for configMap, want := range map[string][]string{omitted: {"VAULT_CONFIG", "VAULT_ADDR"}, "mine": {"VAULT_ADDR"}} {
		pod, _ := inject(t, cluster(true), annotations{"agent-configmap": configMap, "service": "https://mine"})
		for i, name := range want {
			if got := find(pod, "vault-agent").Env[i].Name; got != name {
				t.Errorf("ConfigMap %q: variable %d is %s, want %s", configMap, i, got, name)
			}
		}
	}
}

func TestDefaultsThatNoSecretNeeds(t *testing.T) {
	inject(t, cluster(true), annotations{"agent-inject-template-db": "text", "agent-inject-default-template": "json"})
	inject(t, cluster(true), annotations{"agent-inject-token": "true", "preserve-secret-case": "true"})
}

// This test uses a shell script in place of the vault binary. The tests in test/integration/charts use the real agent and server.
func TestRevokeScript(t *testing.T) {
	const login = `echo own > "$HOME/.vault-token"; `
	for _, test := range []struct {
		name, shared, agent, revoked string
		code                         int
	}{
		{"the agent quits", "false", login, "own", 0},
		{"the agent fails", "false", login + "exit 1", "own", 1},
		{"it fails before its login", "false", "exit 1", "", 1},
		{"it fails, and the application has the token", "true", login + "exit 1", "", 1},
		{"it quits, and the application has the token", "true", login, "own", 0},
	} {
		pod, _ := inject(t, cluster(false), annotations{"agent-revoke-on-shutdown": "true", "agent-inject-token": test.shared})
		dir := t.TempDir()
		// This fake vault fails the revocation, as the real one does for an expired token.
		vault := "#!/bin/sh\nif test $1 = token; then printf %s $VAULT_TOKEN; exit 2; fi\n" + test.agent
		for name, text := range map[string]string{"vault": vault, ".vault-token": "init"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-ec", strings.ReplaceAll(find(pod, "vault-agent").Args[0], home, dir))
		cmd.Env = []string{"HOME=" + dir, "PATH=" + dir + ":/usr/bin:/bin"}
		if out, err := cmd.CombinedOutput(); string(out) != test.revoked || cmd.ProcessState.ExitCode() != test.code {
			t.Errorf("%s: revoked %q, %v", test.name, out, err)
		}
	}
}
