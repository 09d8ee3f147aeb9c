package volumeimport

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

// test/integration/inplace has the tests with real servers.

func TestStoredFormsMatchTheDocs(t *testing.T) {
	root := t.TempDir()
	volumes.Unpack(t, "crashed-0", root, "127.0.0.1:00001", "127.0.0.1:00002", "127.0.0.1:00003") // nothing is dialed
	v, err := Open(root)
	if err == nil {
		err = v.Prepare("one")
	}
	if err != nil {
		t.Fatal(err)
	}
	mark, err1 := os.ReadFile(v.path(checkpointFile))
	origin, err2 := json.Marshal(member.Origin{Source: v.data.checkpoint.Source, Index: v.data.raft.Last.Index})
	docs, err3 := os.ReadFile("../../../docs/format/in-place.md")
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	for _, form := range []string{string(mark), string(origin)} {
		if !strings.Contains(string(docs), form) {
			t.Errorf("docs/format/in-place.md lacks %s", form)
		}
	}
}

// A deposed leader can have a longer log than the current leader, but the extra entries were never committed.
func TestLaterTermBeatsLongerLog(t *testing.T) {
	deposed, current := logPosition{Term: 3, Index: 90}, logPosition{Term: 4, Index: 60}
	if deposed.after(current) || !current.after(deposed) || current.after(current) {
		t.Error("logs are not ordered by term first")
	}
}

func TestRiskCountsOnlyVotersWithALog(t *testing.T) {
	members := []raftMember{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d", NonVoter: true}}
	down, noLog := peer{err: errors.New("down")}, peer{status: status{raftState: raftState{NoLog: true}}}
	for name, c := range map[string]struct {
		replies map[string]peer
		loses   bool
	}{
		"one voter is lost":            {map[string]peer{"a": down}, false},
		"a voter and the non-voter":    {map[string]peer{"a": down, "d": down}, false},
		"two voters":                   {map[string]peer{"a": down, "b": down}, true},
		"one voter, and another's log": {map[string]peer{"a": down, "b": noLog}, true},
		"the non-voter, and a log":     {map[string]peer{"d": down, "b": noLog}, false},
	} {
		s := peerSurvey{newest: peer{status: status{raftState: raftState{Members: members}}}, responses: c.replies}
		if text, loses := s.assessDataLoss(); loses != c.loses {
			t.Errorf("%s: %s", name, text)
		}
	}
}

// The import endpoint needs no token, and reading Vault's Raft log can take seconds. A request with wrong keys must therefore be
// rejected before the log is read. This test deletes the files, so that any read fails.
func TestBadKeysAreRejectedWithoutReadingFiles(t *testing.T) {
	root := t.TempDir()
	volumes.Unpack(t, "other", root, "127.0.0.1:00001") // nothing is dialed
	v, err := Open(root)
	if err := errors.Join(err, os.RemoveAll(root)); err != nil {
		t.Fatal(err)
	}
	keysOf := func(name string) (keys Keys) {
		for _, text := range volumes.Load(t, name).UnsealKeys {
			share, err := base64.StdEncoding.DecodeString(text)
			if err != nil {
				t.Fatal(err)
			}
			keys.Shares = append(keys.Shares, share)
		}
		return keys
	}
	for want, keys := range map[string]Keys{"0 were given": {}, "not the unseal keys": keysOf("raft"), "no such file": keysOf("other")} {
		if err := v.Authorize(t.Context(), keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}
