package kv

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// lookAlikes returns a random name, followed by other names that people or programs could mistake for it.
func lookAlikes(random *rand.Rand) []string {
	parts := []string{"db", ".", "..", "%", "%20", "%2F", "?", "#", "+", "'", `"`, `\`, "$", "a b", "\u00e9", "\u0130", "\uff0f"}
	name := "a"
	for range 1 + random.IntN(3) {
		part := parts[random.IntN(len(parts))]
		name = []string{name + part, part + name}[random.IntN(2)]
	}

	return []string{
		name, name + " ", " " + name, name + "  ", name + ".", name + "%20", name + "?", name + "#", `"` + name + ` "`,
		name + "\u3164", name + "\ufe0f", name + "\u2800", name + "\u034f", strings.Replace(name, "a", "\u0430", 1),
	}
}

// namesTest runs commands against a real server, with a pipe or a terminal as their output.
type namesTest struct {
	*treeTest
	pipe, tty *clitest.Terminal
}

func newNamesTest(t *treeTest) namesTest {
	env := map[string]string{"HOME": t.TempDir(), "VAULT_ADDR": t.root.Address(), "VAULT_TOKEN": "root", "NO_COLOR": "1"}
	return namesTest{t, &clitest.Terminal{Env: env}, &clitest.Terminal{Env: env, OutIsTTY: true, ErrIsTTY: true}}
}

func (t namesTest) succeed(term *clitest.Terminal, args ...string) string {
	t.Helper()
	got := term.Run(args...)
	if got.Code != 0 {
		t.Fatalf("%q: %+v", args, got)
	}
	return got.Stdout
}

// expectListing checks that a pipe gets the names as they are, and that a terminal shows each one unambiguously.
func (t namesTest) expectListing(folder string, names []string) {
	t.Helper()
	want := slices.Sorted(slices.Values(names))
	if got := t.succeed(t.pipe, "kv", "list", folder); got != "Keys\n----\n"+strings.Join(want, "\n")+"\n" {
		t.Fatalf("a pipe got %q, want %q", got, want)
	}

	var fromJSON []string
	if err := json.Unmarshal([]byte(t.succeed(t.tty, "kv", "list", "-format=json", folder)), &fromJSON); err != nil || !slices.Equal(fromJSON, want) {
		t.Fatalf("JSON has %q, want %q: %v", fromJSON, want, err)
	}

	for _, recursive := range []string{"-recursive=false", "-recursive"} {
		var shown []string
		for _, line := range strings.Split(strings.TrimSuffix(t.succeed(t.tty, "kv", "list", recursive, folder), "\n"), "\n")[2:] {
			if line != strings.TrimSpace(line) || strings.ContainsAny(line, "\u3164\ufe0f\u2800\u034f") {
				t.Fatalf("a terminal got %+q", line)
			}
			if name, err := strconv.Unquote(line); err == nil && line[0] == '"' {
				line = name
			}
			shown = append(shown, line)
		}
		if !slices.Equal(shown, want) {
			t.Fatalf("a terminal shows %q, want %q", shown, want)
		}
	}
}

func TestNamesSurviveEveryCommand(t *testing.T) {
	root := startTreeServer(t)
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			newNamesTest(newTreeTest(t, root)).actsOnlyOnTheNamedSecret(rand.New(rand.NewPCG(seed, 0)))
		})
	}
	t.Run("mounts", func(t *testing.T) { newNamesTest(newTreeTest(t, root)).actsOnlyOnTheNamedMount() })
	t.Run("messages", func(t *testing.T) { newNamesTest(newTreeTest(t, root)).showsNames() })
}

func (t namesTest) actsOnlyOnTheNamedSecret(random *rand.Rand) {
	names := lookAlikes(random)
	data := func(name string) string { return fmt.Sprintf(`{"k":"%x"}`, name) }
	kv := func(name string, command ...string) string {
		t.Helper()
		path := [][]string{{"v2/" + name}, {"-mount=v2", name}}[random.IntN(2)]
		return t.succeed(t.pipe, slices.Concat([]string{"kv"}, command, path)...)
	}

	for _, name := range names {
		t.put(`{"k":"old"}`, "v2/"+name, "v1/f/"+name+"/"+name)
	}
	for _, name := range names {
		t.succeed(t.pipe, "kv", "put", "-mount=v2", name, fmt.Sprintf("k=%x", name))
		t.succeed(t.pipe, "write", "v1/f/"+name+"/"+name, fmt.Sprintf("k=%x", name))
	}
	t.expectListing("v2", names)
	t.succeed(t.pipe, "kv", "mv", "-recursive", "v1/f", "v1/g")

	random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	for i, name := range names {
		if got := kv(name, "get", "-field=k"); got != fmt.Sprintf("%x", name) {
			t.Fatalf("kv get %+q printed %s", name, got)
		}
		t.expectListing("v1/g/"+name, []string{name})
		t.succeed(t.pipe, "delete", "v1/g/"+name+"/"+name)
		t.expect(treeMissing, "v1/g/"+name+"/"+name)

		kv(name, "metadata", "put", "-max-versions=7")
		t.expectField("v2/metadata/"+name, "max_versions", "7")
		kv(name, "delete")
		t.expect(treeMissing, "v2/"+name)
		kv(name, "undelete", "-versions=2")
		t.succeed(t.pipe, "kv", "mv", "v2/"+name, "v1/moved/")
		t.expect(data(name), "v1/moved/"+name)
		kv(name, "destroy", "-versions=2")
		kv(name, "metadata", "delete")
		t.expectField("v2/metadata/"+name, "", "null")

		for _, other := range names[i+1:] {
			t.expect(data(other), "v2/"+other)
		}
	}
}

func (t namesTest) actsOnlyOnTheNamedMount() {
	t.put(treeData, "v1/a")
	for _, mount := range []string{"v1 ", " v1"} {
		t.write("sys/mounts/"+mount, `{"type":"kv"}`)
		if got := t.succeed(t.tty, "secrets", "list"); !strings.Contains(got, strconv.Quote(mount+"/")) {
			t.Errorf("%q is not quoted in:\n%s", mount, got)
		}
		t.succeed(t.pipe, "kv", "delete", "-mount="+mount, "a")
		if got := t.succeed(t.pipe, "lease", "revoke", "-sync", "-prefix", mount); !strings.HasSuffix(got, ": "+mount+"\n") {
			t.Errorf("lease revoke -prefix %q: %s", mount, got)
		}
		t.succeed(t.pipe, "secrets", "disable", mount)
		t.expect(treeData, "v1/a")
	}
	t.succeed(t.pipe, "namespace", "create", "team ") // no other namespace can have that name
	t.succeed(t.pipe, "kv", "get", "v1/a\r")          // from a file with Windows line endings
}

func (t namesTest) showsNames() {
	t.put(`{"k\u200b\u202e\u00a0\u001b":"v\u200b","k ":"v"}`, "v2/db ", "v1/db ", "v2/f\u3164'/a")
	t.put(treeData, "v2/db", "v1/twin ")

	for line, want := range map[string]string{
		"kv|get|v2/db ":               `"k\u200b\u202e\u00a0\x1b"    v` + "\u200b",
		"kv|metadata|get|v2/db ":      `"v2/metadata/db "`,
		"read|v1/db ":                 `"k "`,
		"kv|get|v2/ none":             `No value found at "v2/data/ none"`,
		"kv|delete|v2/none ":          `at: "v2/data/none "`,
		"kv|put|v1/twin |a=b":         `"v1/twin " begins or ends with a space`,
		"write|v1/twin |a=b":          `"v1/twin " begins or ends with a space`,
		"delete|v1/none ":             `"v1/none " begins or ends with a space`,
		"auth|disable|none ":          `"none " begins or ends with a space`,
		"kv|cp|v2/db|v2/db\u3164":     `-> "v2/db\u3164"`,
		"kv|diff|v2/db|v2/f\u3164'/a": `"v2/f\u3164'/a"`,
		"kv|cp|v2/no\u3164|v2/x":      `v2/no\u3164`,
		"kv|get|v2/f\u3164'":          `kv list -address=` + t.tty.Env["VAULT_ADDR"] + ` $'v2/f\xe3\x85\xa4\x27/'`,
	} {
		if got := t.tty.Run(strings.Split(line, "|")...); !strings.Contains(got.Stdout+got.Stderr, want) {
			t.Errorf("%+q: want %s in %+v", line, want, got)
		}
	}

	if got := t.succeed(t.pipe, "kv", "get", "v2/db "); strings.Contains(got, `"`) {
		t.Errorf("a pipe got quotes:\n%s", got)
	}
	if got := t.succeed(t.tty, "kv", "get", "-field=k\u200b\u202e\u00a0\x1b", "v2/db "); got != "v\u200b\n" {
		t.Errorf("-field printed %+q", got)
	}
}

func TestSuggestedArgumentsReachTheCommandUnchanged(t *testing.T) {
	names := []string{"a\nb", "a\rb", "\x1b[2Ka", "a\u00a0", "\u202e'; exit 1 #", "\u200bab$(exit 1)\\", "\u200b!!"}
	for seed := range uint64(20) {
		names = append(names, lookAlikes(rand.New(rand.NewPCG(seed, 0)))...)
	}

	script := `printf '%s\0'`
	for _, name := range names {
		word := cli.ShellWord(name)
		if strings.ContainsFunc(word, cli.IsInvisible) {
			t.Errorf("%+q is invisible", word)
		}
		script += " " + word
	}

	out, err := exec.Command("bash", "-c", script).Output()
	if err != nil || string(out) != strings.Join(names, "\x00")+"\x00" {
		t.Errorf("bash got %+q, want %+q: %v", out, names, err)
	}
}
