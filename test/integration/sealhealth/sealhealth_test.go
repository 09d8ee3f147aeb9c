//go:build faults

package sealhealth_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/tpmtest"
)

func TestFailingSealIsReportedOnEveryNode(t *testing.T) {
	t.Parallel()
	transit, stanza := startTransit(t)
	s := start(t, 2, multiseal+stanza+shamir)
	s.reports(s.Nodes[0], `^Initialized \| false$`, `^Recovery Keys Unseal \| true$`, `^Seal transit \| healthy$`, `^exit code 2$`)
	s.initialize()
	s.must(s.AwaitVoters(t.Context(), 2))
	healthy := []string{`^Seal Type \| multiseal$`, `^Seal transit \| healthy$`, `^Seal shamir \| healthy$`, `^exit code 0$`, `^\{"healthy":true,"backends":.*"fully_wrapped":true`,
		`^vault_seal_healthy\{name="transit",type="transit"\} 1$`, `^vault_seal_pending_changes\S* 0$`, `^vault_seal_unreachable_time\S* 0$`}
	for _, n := range s.Nodes {
		lacks(t, s.reports(n, healthy...), `"warnings"`)
	}

	n := s.Nodes[1]
	transit.Nodes[0].Kill()
	s.must(n.Restart(t.Context()))
	failing := []string{`^Seal transit \| unreachable since \d{4}-`, `^Seal shamir \| healthy$`, `^\{"healthy":false,"unhealthy_since":"\d{4}-`, `"transit" is unhealthy on this node`,
		`^vault_seal_healthy\{name="transit",type="transit"\} 0$`, `^vault_seal_healthy\{name="shamir",type="shamir"\} 1$`, `^vault_seal_unreachable_time\S* [1-9]`}
	private := []string{strings.TrimPrefix(transit.Nodes[0].Addr, "http://"), "private-key-name", "connection refused", transit.Keys.Root}
	lacks(t, s.reports(n, append(failing, `^exit code 2$`, `waiting for a working seal, or for key shares`)...), private...)

	lacks(t, s.vault(n, "operator", "unseal", s.Keys.Shares[0]), private...)
	lacks(t, s.reports(n, append(failing, `^exit code 0$`)...), append(private, "is waiting")...)
	var status struct {
		SharesUnseal bool `json:"shares_unseal"`
		Seals        []struct{ Name, Problem string }
	}
	s.must(json.Unmarshal([]byte(s.vault(n, "status", "-format=json")), &status))
	if !status.SharesUnseal || len(status.Seals) != 2 || status.Seals[0].Name != "transit" || status.Seals[0].Problem != "unreachable" {
		t.Errorf("vault status -format=json: %+v", status)
	}

	s.must(transit.Nodes[0].Restart(t.Context()))
	s.must(transit.Unseal(t.Context(), transit.Nodes[0]))
	s.reports(n, healthy...)
}

func TestPendingSealChangesAreReported(t *testing.T) {
	t.Parallel()
	static, _ := staticSeal(t)
	s := start(t, 1, multiseal+static+shamir)
	s.initialize()
	n := s.Nodes[0]
	spare := strings.Replace(static, "{", "{\n  name = \"spare\"", 1)
	s.edit(n, shamir, spare)
	s.must(n.Restart(t.Context()))
	s.reports(n, `^exit code 0$`, `^Seal static \| healthy$`, `^Seal spare \(static\) \| healthy, pending: add$`, `^Seal shamir \| healthy, pending: remove$`,
		`^Recovery Keys Unseal \| true$`, `pending seal changes: add ."spare.", remove ."shamir."`, `^\{"healthy":true,.*"fully_wrapped":false`, `^vault_seal_pending_changes\S* 2$`)

	s.edit(n, spare, shamir)
	s.edit(n, `"one"`, `"two"`)
	s.must(n.Restart(t.Context()))
	s.reports(n, `^Seal static \| .*, pending: change-key$`, `^vault_seal_pending_changes\S* 1$`)
}

// An invited node does not know that the cluster has enrolled a TPM. It must not ask the key holders to add one.
func TestJoiningNodeReportsNoPendingChange(t *testing.T) {
	t.Parallel()
	first, second := tpmtest.New(t), tpmtest.New(t)
	s := start(t, 2, multiseal+fmt.Sprintf("seal \"tpm\" { device = %q }\n", first.Socket)+shamir)
	n := s.Nodes[1]
	s.edit(n, first.Socket, second.Socket)
	s.must(n.Restart(t.Context()))
	s.initialize()
	lacks(t, s.reports(n, `^Initialized \| true$`, `^exit code 2$`, `^Seal tpm \| healthy`, `To unseal it now, enter 1 of`), "pending: ", "pending seal changes")
	s.vault(n, "operator", "unseal", s.Keys.Shares[0])
	lacks(t, s.reports(n, `^exit code 0$`, `^Seal tpm \| healthy$`), `"warnings"`)
}

// Scripts parse this output. It changes only when the seal fails: here the next start would not find the key.
func TestSingleSealIsListedOnlyWhenItFails(t *testing.T) {
	t.Parallel()
	static, file := staticSeal(t)
	s := start(t, 1, static)
	s.initialize()
	n := s.Nodes[0]
	unchanged := `^Threshold \| 1\n(Version|Unseal Progress) `
	lacks(t, s.reports(n, unchanged, `^exit code 0$`, `^vault_seal_healthy\{name="static",type="static"\} 1$`), `"warnings"`)
	lacks(t, s.vault(n, "status", "-format=json"), `"seals"`, `"shares_unseal"`)
	s.vault(n, "operator", "seal")
	lacks(t, s.reports(n, unchanged, `^exit code 2$`), `"warnings"`)

	s.must(os.Remove(file))
	s.vault(n, "operator", "unseal", s.Keys.Shares[0]) // a node that becomes active checks its seals
	lacks(t, s.reports(n, `^Seal static \| key missing since `, `^Recovery Keys Unseal \| false$`, `^exit code 0$`), file)
}

// Transit creates a missing key on encryption. A new key under the deleted one's name would block restoring its backup.
func TestHealthCheckDoesNotRecreateADeletedKey(t *testing.T) {
	t.Parallel()
	transit, stanza := startTransit(t)
	s := start(t, 1, stanza)
	s.initialize()
	transit.vault(transit.Nodes[0], "write", "-f", "transit/keys/other")
	transit.vault(transit.Nodes[0], "write", "transit/keys/private-key-name/config", "deletion_allowed=true")
	s.Nodes[0].Kill()
	transit.vault(transit.Nodes[0], "delete", "transit/keys/private-key-name")
	s.must(s.Nodes[0].Restart(t.Context()))
	s.reports(s.Nodes[0], `^Seal transit \| .* since `)
	lacks(t, transit.vault(transit.Nodes[0], "list", "transit/keys"), "private-key-name")
	if !t.Failed() {
		s.reports(s.Nodes[0], `^Seal transit \| key missing since `, `The recovery keys cannot unseal the node`, `^exit code 2$`)
	}
}
