//go:build faults

package kvstale

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func TestLeakSearchIsNotUse(t *testing.T) {
	t.Parallel()
	f, leader := start(t, 3, "stopped", "used")
	f.vault(leader, "kv put secret/searched password=correct-horse-battery")
	f.vault(leader, "audit enable file file_path=stdout")

	standby := f.Nodes[(slices.Index(f.Nodes, leader)+1)%3]
	f.awaitLocalReads(standby)
	f.vault(standby, "kv leaks -path=secret/searched /dev/null")

	// A standby forwards the reads of a token with a use limit.
	token := strings.TrimSpace(f.vault(leader, "token create -use-limit=100 -field=token"))
	forwarded := f.Vault(t.Context(), standby, "kv", "leaks", "-path=secret/searched", "/dev/null")
	forwarded.Env = append(forwarded.Env, "VAULT_TOKEN="+token)
	f.noError(forwarded.Run())

	f.vault(standby, "kv get secret/used") // is reported no earlier than the search's reads would be
	f.awaitLastRead("used")
	f.vault(leader, "kv stale") // stores the leader's pending reads
	if got := f.vault(leader, "kv metadata get secret/searched"); strings.Contains(got, "last_read") {
		t.Errorf("the search counts as use:\n%s", got)
	}

	for _, n := range []*cluster.Node{standby, leader} { // each served one search
		log, err := os.ReadFile(n.Log())
		f.noError(err)
		if !strings.Contains(string(log), `"secret/data/searched"`) {
			t.Errorf("%s did not audit the search's reads", n.Name)
		}
	}
}
