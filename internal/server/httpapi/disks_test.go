package httpapi_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// damageFiles overwrites a few bytes of each match of pattern in p's directory.
func (p *peer) damageFiles(pattern string, offset int64) {
	p.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(p.config.Dir, pattern))
	if len(paths) == 0 {
		p.t.Fatalf("no file matches %s", pattern)
	}

	for _, path := range paths {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			p.t.Fatal(err)
		}

		_, err = file.WriteAt([]byte("*rot*"), offset)
		if err := errors.Join(err, file.Close()); err != nil {
			p.t.Fatal(err)
		}
	}
}

func TestDamagedNodesAreRepaired(t *testing.T) {
	t.Parallel()
	peers, shares, root := three(t)
	damaged, other := standby(t, peers)

	secret := strings.Repeat("s", 4000)
	damaged.want(200, "", "PUT", "secret/data/a", root, `{"data":{"k":"`+secret+`"}}`)
	if err := damaged.node.Member().Store.Flush(); err != nil {
		t.Fatal(err)
	}

	// The active node hands over, and gets its successor's data.
	damaged.damageFiles("raft/state-*/*.sst", 20)
	other.awaitCheck(root, doctor.Resources, "data_repaired")
	damaged.want(200, secret, "GET", "secret/data/a", root, "")
	wantEqualData(t, peers)

	// No peer can repair the identity, so the doctor gives the commands.
	leader, lost := standby(t, peers)
	lost.damageFiles("node-identity.pem", 100)
	finding := leader.awaitCheck(root, doctor.Power, "remove-peer "+lost.config.NodeID).Findings[0]
	if finding.Code != "data_damaged" {
		t.Fatalf("the finding is %+v", finding)
	}

	lost.followAdvice(t.TempDir(), finding.Fix, leader, root)
	lost.unseal(shares)
	poll.Until(t, "three voters", func() bool { return voters(leader, root) == 3 })
	lost.want(200, secret, "GET", "secret/data/a", root, "")
}
