// Package released_test opens the data of released versions with today's server, and compares its responses with
// those of the release. testdata has a directory for each release, which contains:
//
//   - data.tgz: the Raft directory of one node. From b1d21557 on, the node was killed, so its 300 namespaces are still a log
//   - init.json: its unseal keys and root token
//   - seal.hcl, if it had an auto seal: that part of its configuration
//   - vars.sh: tokens and IDs that clients were given
//   - expected.txt: commands or titles, each after ##, and what the release printed
//   - backup.snap or backups.tgz, if any: a snapshot of that data, or the files of a directory schedule
//
// b1d21557-schedule has another cluster's directory, with several snapshots. That schedule's path is not writable in a test.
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
	"regexp"
	"slices"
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
	dir    string
	given  map[string]string
	c      *cluster.Cluster
	root   string
	shares []string
	seal   string // the configuration of the auto seal; without it, key shares unseal the node

	stored time.Time // when the release wrote the data; the TTLs of its tokens count from then
	lacks  string    // the title of a section in expected.txt whose data was written after the backup
}

// storedAt lists the data sets in testdata.
var storedAt = map[string]time.Time{
	"e0fdd71":   time.Date(2026, 12, 20, 14, 3, 0, 0, time.UTC),
	"8b17094":   time.Date(2026, 12, 26, 4, 42, 0, 0, time.UTC),
	"96dfe09b":  time.Date(2026, 12, 29, 9, 52, 0, 0, time.UTC),
	"b1d21557":  time.Date(2026, 12, 31, 8, 14, 0, 0, time.UTC),
	"c61b628d":  time.Date(2027, 1, 3, 3, 10, 0, 0, time.UTC),
	"ca12fa1bb": time.Date(2027, 1, 9, 1, 32, 0, 0, time.UTC),
}

const (
	year   = 8760 * time.Hour
	maxTTL = 768 * time.Hour // the releases capped each token at this, even one with a longer period
)

// load reads what describes a release's data. It does not start a node.
func load(t *testing.T, commit string) *release {
	t.Helper()
	stored, ok := storedAt[commit]
	if !ok {
		t.Fatalf("release %s has no data: add it to testdata and storedAt", commit)
	}

	r := &release{dir: filepath.Join("testdata", commit), given: map[string]string{}, stored: stored}
	for line := range strings.Lines(r.read(t, "vars.sh")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		r.given[name] = strings.Trim(value, "'")
	}

	seal, err := os.ReadFile(filepath.Join(r.dir, "seal.hcl"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	r.seal = string(seal)
	return r
}

// start starts an empty node, lets fill give it the release's data, and waits until it is active.
func (r *release) start(t *testing.T, fill func(*release, *cluster.Node) error) {
	t.Helper()
	var keys struct {
		Shares []string `json:"unseal_keys_b64"`
		Root   string   `json:"root_token"`
	}
	if err := json.Unmarshal([]byte(r.read(t, "init.json")), &keys); err != nil {
		t.Fatal(err)
	}
	r.root, r.shares = keys.Root, keys.Shares

	r.c = cluster.NewWith(t, cluster.Options{Config: r.seal, Env: []string{"VAULT_RAFT_NODE_ID=n1"}})
	if err := fill(r, r.c.Nodes[0]); err != nil {
		t.Fatal(err)
	}

	if r.seal == "" {
		r.unseal(t)
	}
	r.awaitActive(t)
}

func (r *release) unseal(t *testing.T) {
	t.Helper()
	for _, share := range r.shares {
		r.vault(t, "", "operator", "unseal", share)
	}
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

// vault runs a command that must succeed, and returns its trimmed standard output.
func (r *release) vault(t *testing.T, token string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := r.c.Vault(t.Context(), r.c.Nodes[0], args...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+token)
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s%s", args, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// vaultJSON runs a command with the root token, and decodes its output.
func (r *release) vaultJSON(t *testing.T, result any, args ...string) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.vault(t, r.root, args...)), result); err != nil {
		t.Fatalf("%v: %v", args, err)
	}
}

// outlived reports whether something that the release created with this lifetime has expired, or will within an hour.
func (r *release) outlived(lifetime time.Duration) bool {
	return time.Since(r.stored) > lifetime-time.Hour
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

// removeScheduledBackups deletes the files that the schedule in the data of c61b628d writes as soon as its node is active.
func removeScheduledBackups(t *testing.T) {
	const dir, clusterID = "/tmp/backups", "03234299-ebf7-429c-9d92-5951e704670c"
	files, err := filepath.Glob(filepath.Join(dir, "*"+clusterID+"*"))
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range files {
		if err := os.Remove(file); err != nil {
			t.Log(err) // it can belong to another run
		}
	}
	_ = os.Remove(dir) // stays if it has other files
}

func TestDataOfReleases(t *testing.T) {
	t.Cleanup(func() { removeScheduledBackups(t) })

	for commit := range storedAt {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			r := load(t, commit)
			r.start(t, func(r *release, n *cluster.Node) error {
				return errors.Join(n.Terminate(), os.RemoveAll(n.Data), unpack(filepath.Join(r.dir, "data.tgz"), n.Data), n.Restart(t.Context()))
			})
			r.replay(t)
		})
	}
}

// shellOutput matches the lines of expected.txt that have no heading of their own. clients and certificates check those facts.
var shellOutput = regexp.MustCompile(`(?m)^(generated|cert subject=.*\nrevoked 1\n1\nissuer=.*|(periodic|batch|wrapped) admin|namespace namespace)\n`)

// replay checks every section of expected.txt, and uses the credentials that clients were given.
func (r *release) replay(t *testing.T) {
	sections := strings.Split("\n"+shellOutput.ReplaceAllString(r.read(t, "expected.txt"), ""), "\n## ")[1:]
	if len(sections) < 30 {
		t.Fatalf("only %d responses to compare", len(sections))
	}

	hasEnvelope := true
	for _, section := range sections {
		title, want, _ := strings.Cut(section, "\n")
		if title == r.lacks {
			continue
		}
		if title == firstAddition {
			hasEnvelope = false
		}

		t.Run(title, func(t *testing.T) {
			command, isCommand := strings.CutPrefix(title, "vault ")
			switch {
			case !isCommand:
				r.compareAddition(t, title, want)
			case hasEnvelope:
				r.compare(t, strings.Fields(command), want)
			default:
				r.compare(t, strings.Fields(command), `{"data":`+want+`}`)
			}
		})
	}

	t.Run("clients", r.clients)
	t.Run("certificates", r.certificates)
	t.Run("aliases", r.aliases)
	t.Run("snapshot verify", r.verifySnapshot)
}

// compare runs a command and compares its output with want.
func (r *release) compare(t *testing.T, args []string, want string) {
	if !strings.HasPrefix(want, "{") {
		got, err := r.run(t, r.root, "", args...)
		if missing := strings.HasPrefix(want, "parse error"); missing {
			if err == nil {
				t.Errorf("found what the release did not have:\n%s", got)
			}
			return
		}
		if err != nil || strings.TrimSpace(got) != strings.TrimSpace(want) {
			t.Errorf("%v: got\n%s\nwant\n%s", err, got, want)
		}
		return
	}
	var had, has map[string]any
	words := 1 // the flag follows the command's name
	if args[0] == "kv" {
		words = slices.Index(args, "get") + 1
	}
	got, err := r.run(t, r.root, "", slices.Insert(args, words, "-format=json")...)
	if err == nil {
		err = errors.Join(json.Unmarshal([]byte(want), &had), json.Unmarshal([]byte(got), &has))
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
		if corrected && has == nil && had != nil {
			has = []any{}
		}

		// The replay has just read this secret. The section "due" checks a date that stays.
		if day, ok := has.(string); ok && at == "/data/last_read" && day > fmt.Sprint(had) {
			return ""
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
		{"periodic token", r.given["periodic"], "", maxTTL, "admin", []string{"kv", "get", "-field=user", "secret/app/config"}},
		{"batch token", r.given["batch"], "", maxTTL, "admin", []string{"kv", "get", "-field=user", "secret/app/config"}},
		{"token of a namespace", r.given["nstoken"], "team", maxTTL, "namespace", []string{"kv", "get", "-field=in", "kv/x"}},
		{"wrapped answer", r.given["wrapped"], "", 700 * time.Hour, `"user": "admin"`, []string{"unwrap", "-format=json"}},
		{"number of any size", r.root, "", 1 << 62, "12345678901234567890", []string{"kv", "get", "-field=big", "secret/types"}},
		{"password policy", r.root, "", 1 << 62, "password", []string{"read", "sys/policies/password/strong/generate"}},
	} {
		ended := r.outlived(test.life)
		if ended && time.Since(r.stored) < test.life+time.Hour {
			continue // it ends about now
		}
		out, err := r.run(t, test.token, test.namespace, test.args...)
		if works := err == nil && strings.Contains(out, test.want); works == ended {
			t.Errorf("%s, ended %v: %v\n%s", test.name, ended, err, out)
		}
	}
}
