package released_test

import (
	"path/filepath"
	"regexp"
	"testing"
)

// verifySnapshot checks that 'snapshot verify' opens every record that the release stored, and counts them.
func (r *release) verifySnapshot(t *testing.T) {
	file := filepath.Join(t.TempDir(), "released.snap")
	r.vault(t, r.root, "operator", "raft", "snapshot", "save", file)
	r.verifyFile(t, file)
}

// verifyFile returns the report about a snapshot of the release's data.
func (r *release) verifyFile(t *testing.T, file string) string {
	keys, err := filepath.Abs(filepath.Join(r.dir, "init.json"))
	if err != nil {
		t.Fatal(err)
	}
	out, err := r.run(t, "", "", "operator", "raft", "snapshot", "verify", "-key-file="+keys, file)
	for _, want := range []string{`kv-v2 +[1-9]\d* secrets`, `transit +[1-9]\d* keys`, `userpass +[1-9]\d* user`, `approle +[1-9]\d* role`, `pki +[1-9]\d* certificate`, `Success!`} {
		if err != nil || !regexp.MustCompile(want).MatchString(out) {
			t.Fatalf("the report does not match %s: %v\n%s", want, err, out)
		}
	}
	return out
}
