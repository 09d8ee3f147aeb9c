package released_test

import (
	"path/filepath"
	"regexp"
	"testing"
)

// verifySnapshot checks that 'snapshot verify' opens every record that the release stored, and counts them.
func (r *release) verifySnapshot(t *testing.T) {
	file := filepath.Join(t.TempDir(), "released.snap")
	if out, err := r.run(t, r.root, "", "operator", "raft", "snapshot", "save", file); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	keys, err := filepath.Abs(filepath.Join(r.dir, "init.json"))
	if err != nil {
		t.Fatal(err)
	}
	out, err := r.run(t, "", "", "operator", "raft", "snapshot", "verify", "-key-file="+keys, file)
	t.Log(out)
	for _, want := range []string{`kv-v2 +[1-9]\d* secrets`, `transit +[1-9]\d* keys`, `userpass +[1-9]\d* user`, `approle +[1-9]\d* role`, `pki +[1-9]\d* certificate`, `Success!`} {
		if err != nil || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the report does not match %s: %v", want, err)
		}
	}
}
