package setup_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const snapshotCommand = "vault operator raft snapshot "

// run runs a script that must succeed.
func (p *pod) run(t *testing.T, script string) string {
	t.Helper()
	return p.shell(t, "set -e\n"+script+"\necho finished", "finished")
}

func (p *pod) awaitLogin(t *testing.T, kit string) {
	t.Helper()
	password := regexp.MustCompile(`admin: (\w+)`).FindStringSubmatch(kit)[1]
	poll.Within(t, poll.Timeout, func() error {
		return p.command(t, "vault login -method=userpass username=admin password="+password).Run()
	})
}

// A lost cluster boots again after its recovery, and both write. The next recovery needs the owner.
func TestChooseBetweenCopies(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t)
	const backup = "\n" + snapshotCommand + "backup recommended"

	lost := newPod(t, s3.Access, "1")
	kit := lost.setup(t, "Password", "2m")
	lost.run(t, "for s in app same deleted; do vault kv put secret/$s v=first; done"+backup)
	lost.Nodes[0].Kill()

	recovered := newPod(t, s3.Access, "1")
	recovered.awaitLogin(t, kit)
	recovered.run(t, `vault kv put secret/app v=long-wanted-value
vault kv delete secret/deleted
vault namespace create team
vault secrets enable -ns=team kv
vault kv put -ns=team 'kv/a $(b)' v=1
echo 'path "a" { capabilities = ["read"] }' | vault policy write app -
vault operator rotate`+backup)
	recovered.Nodes[0].Kill()

	if err := lost.Nodes[0].Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	lost.awaitLogin(t, kit)
	lost.run(t, "vault kv put secret/app v=long-other-value\n"+snapshotCommand+"backup recommended")
	_ = lost.Nodes[0].Terminate()

	waiting := newPod(t, s3.Access, "1")
	var urls []string
	poll.Until(t, "the log has both choices", func() bool {
		log, _ := os.ReadFile(waiting.Nodes[0].Log())
		urls = nil
		for _, match := range regexp.MustCompile(`#   url = "(.*)"`).FindAllStringSubmatch(string(log), 2) {
			urls = append(urls, match[1])
		}
		return len(urls) == 2
	})
	slices.Sort(urls) // by time, so A is the recovered cluster

	for _, command := range []string{"vault status", "vault operator init"} {
		if out := waiting.shell(t, command, "server.restore.url"); strings.Contains(out, "s3://") {
			t.Errorf("%s names the bucket:\n%s", command, out)
		}
	}
	for command, flags := range map[string]string{"list ": "", "restore -force ": "-force=true "} {
		choice := "\n#   " + snapshotCommand + "restore -address=" + waiting.Nodes[0].Addr + " " + flags
		waiting.shell(t, snapshotCommand+command+"$BACKUP_URL", choice+urls[0]+"\n", choice+urls[1]+"\n")
	}

	waiting.write(t, kitFile, kit)
	diff := fmt.Sprintf("%sdiff %s %s < %s", snapshotCommand, urls[0], urls[1], kitFile)
	table := waiting.shell(t, diff, "version 1 (deleted)", "policy app", "differ in 3 KV secrets")
	output := waiting.shell(t, "VAULT_FORMAT=json "+diff+" 2>/dev/null")
	if strings.Contains(table+output, "long-") {
		t.Errorf("a value is printed:\n%s%s", table, output)
	}

	var got struct {
		Secrets []struct {
			Namespace, Mount, Path, Difference string
			A, B                               struct{ Version int }
		}
	}
	if err := json.Unmarshal([]byte(output), &got); err != nil {
		t.Fatal(err, output)
	}
	const want = "[{ secret/ app value {2} {2}} { secret/ deleted value {1} {1}} {team/ kv/ a $(b) only_in_a {0} {0}}]"
	if fmt.Sprint(got.Secrets) != want {
		t.Errorf("got %v, want %s", got.Secrets, want)
	}
}

func TestDiffAfterRecoveryAndRekey(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t)
	lost := newPod(t, s3.Access, "1")
	kit := lost.setup(t, "Password", "2m")
	lost.run(t, "vault kv put secret/app v=1\n"+snapshotCommand+"backup recommended\n"+snapshotCommand+"save before")
	lost.Nodes[0].Kill()

	p := newPod(t, s3.Access, "1")
	p.awaitLogin(t, kit)
	p.write(t, kitFile, kit)
	p.run(t, "cp "+lost.dir+"/before .; vault kv get secret/app; vault token create; "+snapshotCommand+"save idle")
	p.shell(t, snapshotCommand+"diff -key-file="+kitFile+" before idle", "No difference", "Nor is an entity")

	p.run(t, `nonce=$(vault operator rekey -init -key-shares=1 -key-threshold=1 -format=json | grep -oE '[0-9a-f-]{36}')
for share in $(grep -oE '[0-9a-f]{66}' `+kitFile+` | head -3); do vault operator rekey -nonce=$nonce $share > new-keys; done
vault operator rotate
`+snapshotCommand+"save rekeyed")
	for _, keys := range []string{kitFile, "new-keys"} {
		p.shell(t, snapshotCommand+"diff before rekeyed < "+keys, "differ in 0 KV secrets", "key shares")
	}
}
