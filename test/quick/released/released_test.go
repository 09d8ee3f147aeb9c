// Package released_test opens the data of released versions with today's server, and compares its responses with
// those of the release. testdata has a directory for each release; format-1 is that of e0fdd71. Each contains:
//
//   - data.tgz: the Raft folder of one node
//   - backup.snap: a snapshot that the release took of it
//   - init.json: its unseal keys and root token
//   - given.txt: tokens and ids that clients were given
//   - answers.txt: commands, each after ##, and what they printed
//
// b1d21557 has only init.json and backups.tgz, the files of a directory schedule. That schedule's path is not writable in a test.
package released_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// release is a node that runs on what a release stored.
type release struct {
	dir   string
	given map[string]string
	c     *cluster.Cluster
	root  string

	stored time.Time // when the release wrote the data; the TTLs of its tokens count from then
}

var (
	storedFormat1 = time.Date(2026, 12, 20, 14, 3, 0, 0, time.UTC)
	stored8b17094 = time.Date(2026, 12, 26, 4, 42, 0, 0, time.UTC)
)

// open starts a node on the release's data directory.
func open(t *testing.T, dir string, stored time.Time) *release {
	t.Helper()
	return openWith(t, dir, stored, func(_ *release, n *cluster.Node) error {
		return errors.Join(n.Terminate(), os.RemoveAll(n.Data), unpack(filepath.Join(dir, "data.tgz"), n.Data), n.Restart(t.Context()))
	})
}

// openWith starts an empty node, lets fill give it the release's data, and unseals it.
func openWith(t *testing.T, dir string, stored time.Time, fill func(*release, *cluster.Node) error) *release {
	t.Helper()
	r := &release{dir: dir, given: map[string]string{}, stored: stored}
	for line := range strings.Lines(r.read(t, "given.txt")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		r.given[name] = strings.Trim(value, "'")
	}

	r.start(t, fill)
	return r
}

func (r *release) start(t *testing.T, fill func(*release, *cluster.Node) error) {
	t.Helper()
	var keys struct {
		Shares []string `json:"unseal_keys_b64"`
		Root   string   `json:"root_token"`
	}
	if err := json.Unmarshal([]byte(r.read(t, "init.json")), &keys); err != nil {
		t.Fatal(err)
	}
	r.root = keys.Root
	r.c = cluster.NewWith(t, cluster.Options{Env: []string{"VAULT_RAFT_NODE_ID=n1"}})
	if err := fill(r, r.c.Nodes[0]); err != nil {
		t.Fatal(err)
	}
	for _, share := range keys.Shares {
		if out, err := r.run(t, "", "", "operator", "unseal", share); err != nil {
			t.Fatalf("unseal: %v\n%s", err, out)
		}
	}
	r.awaitActive(t)
}

func (r *release) read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(r.dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// unpack writes what is below raft/ in an archive to the folder dir.
func unpack(archive, dir string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	packed, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	for files := tar.NewReader(packed); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		path := filepath.Join(dir, strings.TrimPrefix(h.Name, "raft/"))
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o700)
		} else {
			var content []byte
			if content, err = io.ReadAll(files); err == nil {
				err = os.WriteFile(path, content, 0o600)
			}
		}
		if err != nil {
			return err
		}
	}
}

// run runs a command of the command line with a token, in a namespace, and returns all that it printed.
func (r *release) run(t *testing.T, token, namespace string, args ...string) (string, error) {
	cmd := r.c.Vault(t.Context(), r.c.Nodes[0], args...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+token, "VAULT_NAMESPACE="+namespace)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r *release) awaitActive(t *testing.T) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		if out, err := r.run(t, r.root, "", "token", "lookup"); err != nil {
			return fmt.Errorf("the node is not active: %s", out)
		}
		return nil
	})
}

func TestFormat1(t *testing.T) {
	r := open(t, filepath.Join("testdata", "format-1"), storedFormat1)
	r.replay(t, r.read(t, "answers.txt"))
}

// replay repeats the recorded commands, and uses the credentials that clients were given.
func (r *release) replay(t *testing.T, recorded string) {
	blocks := strings.Split(recorded, "## vault ")
	if len(blocks) < 30 {
		t.Fatalf("only %d answers to compare", len(blocks))
	}
	for _, block := range blocks[1:] {
		command, want, _ := strings.Cut(block, "\n")
		want, _, _ = strings.Cut(want, "\n## ")
		t.Run(command, func(t *testing.T) { r.compare(t, strings.Fields(command), want) })
	}
	t.Run("clients", r.clients)
	t.Run("certificates", r.certificates)
	t.Run("aliases", r.aliases)
	t.Run("snapshot verify", r.verifySnapshot)
}

// compare runs a command and holds what it prints against want, which may have lines of other checks behind it.
func (r *release) compare(t *testing.T, args []string, want string) {
	if !strings.HasPrefix(want, "{") {
		got, err := r.run(t, r.root, "", args...)
		if missing := strings.HasPrefix(want, "parse error"); missing {
			if err == nil {
				t.Errorf("found what the release did not have:\n%s", got)
			}
			return
		}
		if err != nil || !strings.HasPrefix(want, strings.TrimRight(got, "\n")) || strings.TrimSpace(got) == "" {
			t.Errorf("%v: got\n%s\nwant\n%s", err, got, want)
		}
		return
	}
	var had, has map[string]any
	got, err := r.run(t, r.root, "", append([]string{args[0], "-format=json"}, args[1:]...)...)
	if len(args) > 2 && args[0] == "kv" { // the flag belongs to the last word of the command's name
		words := 2
		if args[1] == "metadata" {
			words = 3
		}
		got, err = r.run(t, r.root, "", append(append(append([]string{}, args[:words]...), "-format=json"), args[words:]...)...)
	}
	if err == nil {
		err = errors.Join(json.NewDecoder(strings.NewReader(want)).Decode(&had), json.Unmarshal([]byte(got), &has))
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, got)
	}
	if at := lost(had, has, ""); at != "" {
		t.Errorf("%s differs: got\n%s\nwant\n%s", at, got, want)
	}
}

// lost is where has lacks something of had, or has it otherwise; "" if nowhere. Later releases may add members.
func lost(had, has any, at string) string {
	object, ok := had.(map[string]any)
	if !ok {
		// Releases returned [] for a group without member or parent groups. Vault returns null, and so do we.
		corrected := at == "/data/member_group_ids" || at == "/data/parent_group_ids"
		if corrected && has == nil {
			has = []any{}
		}
		if !reflect.DeepEqual(had, has) {
			return at
		}
		return ""
	}
	other, ok := has.(map[string]any)
	if !ok {
		return at
	}
	for name, value := range object {
		if where := lost(value, other[name], at+"/"+name); where != "" {
			return where
		}
	}
	return ""
}

// What clients were given goes on working until its end, and not after it.
func (r *release) clients(t *testing.T) {
	for _, test := range []struct {
		name, token, namespace string
		life                   time.Duration
		want                   string
		args                   []string
	}{
		{"periodic token", r.given["periodic"], "", 8760 * time.Hour, "admin", []string{"kv", "get", "-field=user", "secret/app/config"}},
		{"batch token", r.given["batch"], "", 768 * time.Hour, "admin", []string{"kv", "get", "-field=user", "secret/app/config"}},
		{"token of a namespace", r.given["nstoken"], "team", 8760 * time.Hour, "namespace", []string{"kv", "get", "-field=in", "kv/x"}},
		{"wrapped answer", r.given["wrapped"], "", 700 * time.Hour, `"user": "admin"`, []string{"unwrap", "-format=json"}},
		{"number of any size", r.root, "", 1 << 62, "12345678901234567890", []string{"kv", "get", "-field=big", "secret/types"}},
		{"password policy", r.root, "", 1 << 62, "password", []string{"read", "sys/policies/password/strong/generate"}},
	} {
		ended := time.Since(r.stored) > test.life-time.Hour
		if ended && time.Since(r.stored) < test.life+time.Hour {
			continue // it ends about now
		}
		out, err := r.run(t, test.token, test.namespace, test.args...)
		if works := err == nil && strings.Contains(out, test.want); works == ended {
			t.Errorf("%s, ended %v: %v\n%s", test.name, ended, err, out)
		}
	}
}

func (r *release) certificates(t *testing.T) {
	for name, args := range map[string][]string{
		"BEGIN CERTIFICATE": {"read", "-field=certificate", "pki/cert/" + r.given["serial"]},
		"BEGIN X509 CRL":    {"read", "-field=certificate", "pki/cert/crl"},
		"20":                {"read", "-field=revocation_time_rfc3339", "pki/cert/" + r.given["revoked"]},
		"issuing_ca":        {"write", "pki/issue/web", "common_name=new.example.com"},
	} {
		if out, err := r.run(t, r.root, "", args...); err != nil || !strings.Contains(out, name) {
			t.Errorf("%v: %v\n%s", args, err, out)
		}
	}
}
