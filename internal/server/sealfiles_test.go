package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestOnlyAWaitingNodeFollowsSealFiles(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	keyFile := filepath.Join(t.TempDir(), "key")
	writeKey := func(digit int) { check(os.WriteFile(keyFile, []byte(strings.Repeat(fmt.Sprint(digit), 64)), 0o600)) }
	writeKey(1)

	static := sealconfig.Stanza{Type: "static", Params: map[string]string{"current_key_id": "1", "current_key": "file://" + keyFile}}
	s, err := open(&Config{
		Storage:   Storage{Type: "inmem", MaxEntrySize: defaultMaxEntry},
		Listeners: []Listener{loopbackListener()},
		Seals:     sealconfig.Stanzas{static},
	}, Options{}, hclog.NewNullLogger())
	check(err)
	defer s.close()

	adopts := func(digit int) bool {
		before := s.node.Unsealer.Seals().Current
		writeKey(digit)
		s.followSealFiles(t.Context())
		return s.node.Unsealer.Seals().Current != before
	}

	if adopts(1) || !adopts(2) {
		t.Error("an empty node must reopen its seal only when the key changes")
	}

	_, err = s.node.Init(t.Context(), founding.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1})
	check(err)
	poll.Until(t, "the node is unsealed", func() bool { return !s.node.State().Sealed })
	if adopts(3) {
		t.Error("an unsealed node adopted another key")
	}

	check(s.node.Unsealer.Seal(t.Context()))
	if adopts(4) {
		t.Error("a node that an operator sealed adopted another key")
	}
}

func TestMigrationTargetIgnoresSealFiles(t *testing.T) {
	s, err := open(&Config{
		Storage:   Storage{Type: "inmem", MaxEntrySize: defaultMaxEntry},
		Listeners: []Listener{loopbackListener()},
	}, Options{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()

	if _, err := s.node.Init(t.Context(), founding.InitRequest{Shares: 1, Threshold: 1}); err != nil {
		t.Fatal(err)
	}
	if !s.node.Unsealer.AcceptsNewFiles() {
		t.Fatal("the node does not wait to be unsealed")
	}

	var target unseal.Options
	seals := sealconfig.Stanzas{{Type: "static", Params: map[string]string{"current_key_id": "1", "current_key": strings.Repeat("1", 64)}}}
	if err := sealconfig.Open(&target, seals); err != nil {
		t.Fatal(err)
	}

	s.node.Unsealer.Reconfigure(unseal.Options{Seal: target.Seal})
	if s.node.Unsealer.AcceptsNewFiles() {
		t.Error("a changed file can replace the key that the cluster migrates to")
	}
}

func loopbackListener() Listener {
	l := newListener()
	l.Address = "127.0.0.1:0"
	l.TLS.Disable = true
	return l
}

func TestStartNeedsTheDisabledSealsKey(t *testing.T) {
	params := map[string]string{"current_key_id": "1", "current_key": "file://" + t.TempDir() + "/deleted"}
	for _, multi := range []bool{false, true} {
		err := checkStartFiles(&Config{Seals: sealconfig.Stanzas{{Type: "static", Disabled: true, Multi: multi, Params: params}}})
		if (err == nil) != multi {
			t.Errorf("enable_multiseal = %t: got %v", multi, err)
		}
	}
}
