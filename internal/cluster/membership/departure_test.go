package membership

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

// departed is the folder of a node that has left, as far as setting aside goes, and the node.
func departed(t *testing.T, left bool) *Departure {
	t.Helper()
	d := New(fakeNode{}, Config{Files: member.Files{NodeID: "n0", Dir: t.TempDir()}, Rejoins: true, Logger: hclog.NewNullLogger()}).Departure
	key, csr, err := cluster.NewCSR("n0")
	if err != nil {
		t.Fatal(err)
	}
	ca, err := cluster.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.SignFor("n0", csr)
	if err != nil {
		t.Fatal(err)
	}
	id, err := cluster.NewIdentity(key, cert, cluster.Only(ca).PEM())
	if err != nil {
		t.Fatal(err)
	}
	if err := d.files.SaveIdentity(id); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(d.files.RaftDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	put(t, filepath.Join(d.files.RaftDir(), "log"), "entries")
	put(t, d.files.removedMarkerPath(), "{}")
	if err := d.files.saveIntention(leaveIntent{NodeID: "n0", Serial: id.Serial(), Time: time.Now(), Left: left}); err != nil {
		t.Fatal(err)
	}
	return d
}

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func there(d *Departure, names ...string) bool {
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(d.files.Dir, name)); err != nil {
			return false
		}
	}
	return true
}

// However far setting aside had come when the power went, the next start finishes it, and never begins a membership on an old log.
func TestSetAsideIsFinished(t *testing.T) {
	aside := func(d *Departure, name string) string { return filepath.Join(d.files.Dir, asideDirectory, name) }
	identity, raft, marker := "node-identity.pem", "raft", "removed-from-cluster"
	for done := range 4 { // of the three moves
		d := departed(t, true)
		if done > 0 {
			if err := os.Mkdir(filepath.Join(d.files.Dir, asideDirectory), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		for _, name := range []string{identity, raft, marker}[:done] {
			if err := os.Rename(filepath.Join(d.files.Dir, name), aside(d, name)); err != nil {
				t.Fatal(err)
			}
		}
		if err := d.Resume(); err != nil {
			t.Fatalf("after %d moves: %v", done, err)
		}
		if there(d, identity) || there(d, raft) || there(d, marker) || there(d, leavingFile) || !there(d, "left-cluster/raft/log", "left-cluster/"+identity) {
			t.Errorf("after %d moves it is not finished", done)
		}
		if id, err := d.files.LoadIdentity(); id != nil || err != nil {
			t.Errorf("after %d moves the node is a member still: %v", done, err)
		}
	}
}

// A folder that was emptied of all but the word that the node has left is an empty one.
func TestSetAsideOfNothing(t *testing.T) {
	d := departed(t, true)
	if err := os.RemoveAll(d.files.RaftDir()); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(d.files.IdentityPath()); err != nil {
		t.Fatal(err)
	}
	if err := d.Resume(); err != nil || there(d, leavingFile) {
		t.Error(err)
	}
}

// What an earlier departure has set aside makes room.
func TestSetAsideKeepsTheLast(t *testing.T) {
	d := departed(t, true)
	if err := os.MkdirAll(filepath.Join(d.files.Dir, asideDirectory, "raft", "older"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := d.Resume(); err != nil {
		t.Fatal(err)
	}
	if !there(d, "left-cluster/raft/log") || there(d, "left-cluster/raft/older") {
		t.Error("the former state was not replaced")
	}
}

func TestIntentionsThatCountForNothing(t *testing.T) {
	d := departed(t, false)
	if err := d.Resume(); err != nil || !there(d, "raft/log", "node-identity.pem", leavingFile) || d.intent.Load() == nil {
		t.Errorf("an unanswered question: %v", err)
	}
	d.cancelLeaveRequest()
	if there(d, leavingFile) || d.exitToRejoin() {
		t.Error("the question of a member is not forgotten")
	}

	d = departed(t, true)
	in, err := d.files.loadIntention()
	if err != nil {
		t.Fatal(err)
	}
	in.Serial = "another"
	if err := d.files.saveIntention(*in); err != nil {
		t.Fatal(err)
	}
	if err := d.Resume(); err != nil || !there(d, "raft/log", "node-identity.pem") || there(d, leavingFile) {
		t.Errorf("of an earlier membership: %v", err)
	}

	d = departed(t, true)
	put(t, filepath.Join(d.files.Dir, leavingFile), "{")
	if err := d.Resume(); err == nil || !there(d, "raft/log", "node-identity.pem") {
		t.Errorf("damaged: %v", err)
	}

	alone := New(fakeNode{}, Config{Logger: hclog.NewNullLogger()}).Departure
	if err := alone.Leave(context.Background()); err != nil {
		t.Errorf("a node of no cluster: %v", err)
	}
}

// Whatever the file holds, it names a node and a certificate or counts for nothing.
func FuzzIntention(f *testing.F) {
	f.Add([]byte(`{"node_id":"n0","serial":"1f","time":"2026-11-24T12:00:00Z","left":true}`))
	f.Add([]byte(`{"node_id":"","left":1}`))
	f.Add([]byte("{}\n{}"))
	f.Fuzz(func(t *testing.T, text []byte) {
		in, err := parseIntention(text)
		if (err == nil) != (in != nil) || in != nil && (in.NodeID == "" || in.Serial == "") {
			t.Errorf("%+v, %v", in, err)
		}
	})
}
