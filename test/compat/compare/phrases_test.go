package compare

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	terraform = "Terraform's provider, which then treats the resource as gone"
	sdkErrors = "programs that compare an error with the constants of Vault's SDK"
	initShell = "shell scripts that grep the output of operator init"
	hvacTests = "hvac's integration tests"
	unknown   = "none that we know. These are the usual words for this error, and our releases return them"
)

// phrases lists the labels and phrases that Strongroom shares with Vault, each with the client that matches it.
// All other messages are our own. Add a phrase only for a real client.
var phrases = []struct{ text, client string }{
	{"permission denied", "Vault's Go client, which stops renewing"},
	{"invalid token", "our proxy and operator, which log in again"},
	{"bad token", "our operator, which logs in again"},
	{"no handler for route", "our operator, which tells a missing mount from a missing secret"},
	{"invalid accessor", terraform},
	{"failed to find accessor entry", terraform},
	{"No secret engine mount at", terraform},
	{"No auth engine at", terraform},
	{"unable to find PKI issuer for reference", terraform},
	{"unsupported path", sdkErrors},
	{"unsupported operation", sdkErrors},
	{"lease is not renewable", "Concourse, which stops renewing its token"},
	{"lease not found", "Go programs that renew or look up leases"},
	{"invalid lease", "Go programs that look up leases"},
	{"path is already in use", "setup scripts with hvac, which enable a mount on every run"},
	{"no default issuer", "setup scripts, which then create a CA"},
	{"check-and-set parameter did not match the current version", "Go programs that create a secret only once; some match the end of the error"},
	{"check-and-set parameter required", "Go programs that write to mounts with cas_required"},
	{"wrapping token is not valid or does not exist", "services that share one-time secrets"},
	{"invalid role or secret ID", "Python programs with AppRole logins, and their tests"},
	{"encryption key not found", "programs that create a transit key on first use"},
	{"message authentication failed", "programs that tell a wrong transit context from an outage; the words are those of Go's crypto/cipher"},
	{"plaintext backup is disallowed on the policy", hvacTests},
	{"Vault is sealed", "programs that wait for an unseal"},
	{"token not found", unknown},
	{"invalid username or password", unknown},
	{"rate limit quota exceeded", unknown},
	{"Unseal Key 1:", initShell},
	{"Initial Root Token:", initShell},
	{"Root Token:", "scripts that read the log of server -dev"},
	{"Unseal Key:", "scripts that read the log of server -dev"},
	{"Encoded Token", "shell scripts around operator generate-root"},
	{"Vault is initialized", "shell scripts around operator init -status"},
	{"Vault is not initialized", "shell scripts around operator init -status"},
	{"No audit devices are enabled", "setup scripts, which then enable one"},
	{"No value found at", "shell scripts that test whether a secret exists"},
	{"not present in secret", "shell scripts that test whether a field exists"},
}

// unrecordedPhrases are shared too, but no recording requires them. Most are warnings, or need a terminal, an auto seal or a cluster.
var unrecordedPhrases = []struct{ text, client, file string }{
	{"(will be hidden):", "expect scripts that type a key share or a password", "internal/cli/prompt.go"},
	{"Invalid path for a versioned K/V secrets engine", "Ansible's Vault modules, which then ask for the data/ path", "internal/engine/kv/v2.go"},
	{"keys haven't been configured yet", terraform, "internal/engine/ssh/ca.go"},
	{"keys are already configured", "Ansible playbooks, which set up an SSH CA on every run", "internal/engine/ssh/ca.go"},
	{"Recovery Key", initShell, "internal/cli/commands/operator/init.go"},
	{"local node not active", "setup scripts, which retry until a leader is elected", "internal/server/httpapi/forward.go"},
	{"preflight capability check returned 403", "none that we know. People search for these words", "internal/request/sys/ui.go"},
	{"invalid mount accessor", hvacTests, "internal/request/identityapi/identity.go"},
	{"unknown audit backend", hvacTests, "internal/observe/audit/admin.go"},
	{"invalid 'tls_min_version'", hvacTests, "internal/engine/ldapconn/server.go"},
	{"could not verify hash file", "restore scripts, which then add -force", "internal/cluster/fileimport/snapshots.go"},
}

// phrasesIn returns the phrases that a message contains.
func phrasesIn(message string) []string {
	var found []string
	for _, p := range phrases {
		if strings.Contains(message, p.text) {
			found = append(found, p.text)
		}
	}
	return found
}

// TestPhrases checks that Vault returned each phrase in a recording. TestRecorded then requires it from Strongroom.
func TestPhrases(t *testing.T) {
	var required []string
	for _, s := range loadScenarios(t) {
		steps := s.compared()
		for i, e := range readExpected(t, s) {
			waived := slices.ContainsFunc(steps[i].accepted, func(a *acceptance) bool {
				return a.covers(steps[i].text, difference{path: "phrase"})
			})
			if !waived {
				required = append(required, e.Phrases...)
			}
		}
	}
	for _, p := range phrases {
		if !slices.Contains(required, p.text) {
			t.Errorf("no scenario requires %q, which is for %s", p.text, p.client)
		}
	}
	for _, p := range unrecordedPhrases {
		if !strings.Contains(string(must(os.ReadFile("../../../"+p.file))(t)), p.text) {
			t.Errorf("%s has lost %q, which is for %s", p.file, p.text, p.client)
		}
	}
}
