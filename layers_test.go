package strongroom_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The ranks come from the Layers of ARCHITECTURE.md: a package of the server imports lower ranks only, never a
// peer. What has no rank there is governed by a rule below.

// unit is one package: its directory below the module's root, and what it imports.
type unit struct {
	dir     string
	imports []string // of the files that are built into programs
	tests   []string // of its tests: they may cross layers, not licences
}

const module = "github.com/strongroom/strongroom/"

// area is a part of the module outside the server's ranks, and the parts of the module it may import.
type area struct {
	dir     string
	allowed []string
}

// unranked lists the areas; the first that a package is within counts.
func unranked() []area {
	return []area{
		{"internal/cli", []string{"internal/cli", "internal/base/atomicfile", "internal/base/tempfile", "internal/accessreport", "internal/doctor", "internal/observe/health", "internal/base/reconnect", "internal/base/timing", "internal/agent/child", "internal/agent/trust", "internal/storage/snapshot", "internal/storage/bucket", "internal/backup/offsite", "internal/storage/vaultstorage", "internal/cluster/verify", "internal/core/gainedrights", "engine/takeover", "operator/eventstream", "operator/throttle", "engine/transit/keywrap", "engine/kv/mergepatch", "usertext"}}, // it is a client: the API is all it may know, and the forms of a snapshot and of a wrapped key
		{"internal/agent", []string{"internal/agent", "internal/base/systemd", "internal/base/tcpport", "internal/base/atomicfile", "internal/base/reconnect", "internal/base/timing", "internal/observe/httplog", "internal/observe/metrics", "operator/eventstream", "operator/throttle", "settings", "usertext"}},                                                                                                                                                                                                                                                                       // a client too
		{"internal/csi", []string{"internal/csi", "internal/agent", "internal/kube", "settings", "usertext"}}, // and so are the programs for volumes
		{"internal/injector", []string{"internal/injector", "internal/agent/config", "internal/kube", "internal/base/timing", "internal/observe/httplog", "settings", "usertext"}},
		{"api", []string{"api"}},
		{"operator", []string{"operator", "api", "internal/accessreport", "internal/base/reconnect", "internal/base/timing", "internal/base/templatelimit", "usertext"}},
		{"config", []string{"config"}},
		{"cmd/strongroom-operator", []string{"operator", "api", "config", "internal/base/timing"}},
		{"ui", []string{"ui"}},
		{"build", []string{"build"}},
		{"cmd", []string{""}},
		{"test", []string{""}},
	}
}

// forbidden is whether a module is not free software. Vault's api and sdk folders are modules of their own, and MPL.
func forbidden(imported string) bool {
	const vault = "github.com/hashicorp/vault"
	return within(imported, vault) && !within(imported, vault+"/api") && !within(imported, vault+"/sdk") ||
		within(imported, vault+"-secrets-operator") || within(imported, vault+"-csi-provider")
}

// within is whether dir is top or below it. Everything is within "".
func within(dir, top string) bool {
	return top == "" || dir == top || strings.HasPrefix(dir, top+"/")
}

// rank is dir's rank in layers. A package's test harness (storage/storagetest) stands between it and what is above.
func rank(layers map[string]float64, dir string) (float64, bool) {
	if r, ok := layers[dir]; ok {
		return r, true
	}
	parent := path.Dir(dir)
	if r, ok := layers[parent]; ok && path.Base(dir) == path.Base(parent)+"test" {
		return r + 0.5, true
	}
	r, ok := layers[path.Dir(owner(dir))+"/*"]
	return r, ok
}

// owner is the engine or method folder that dir belongs to: below it, imports are its own affair.
func owner(dir string) string {
	parts := strings.SplitN(dir, "/", 3)
	if len(parts) > 1 && (parts[0] == "engine" || parts[0] == "auth") {
		return parts[0] + "/" + parts[1]
	}
	return dir
}

// faults are the ways units break the rules.
func faults(units []unit, layers map[string]float64) []string {
	var found []string
	for _, u := range units {
		for _, imported := range slices.Concat(u.imports, u.tests) {
			if forbidden(imported) {
				found = append(found, fmt.Sprintf("%s imports %s, whose licence this project cannot carry", u.dir, imported))
			}
		}
		found = append(found, layering(u, layers)...)
	}
	return found
}

// layering are the ways u breaks the layers.
func layering(u unit, layers map[string]float64) []string {
	var found []string
	areas := unranked()
	i := slices.IndexFunc(areas, func(a area) bool { return within(u.dir, a.dir) })
	own, ranked := rank(layers, u.dir)
	if i < 0 && !ranked && u.dir != "." {
		return []string{fmt.Sprintf("%s has no rank: add it to the Layers of ARCHITECTURE.md "+
			"(right of all it imports, left of all that import it)", u.dir)}
	}
	for _, imported := range u.imports {
		dir, ours := strings.CutPrefix(imported, module)
		if !ours {
			continue
		}
		if i >= 0 {
			if !slices.ContainsFunc(areas[i].allowed, func(a string) bool { return within(dir, a) }) {
				found = append(found, fmt.Sprintf("%s imports %s: %s/ may import only %s", u.dir, dir, areas[i].dir, strings.Join(areas[i].allowed, "/, ")+"/"))
			}
			continue
		}
		other, known := rank(layers, dir)
		if known && other >= own && owner(dir) != owner(u.dir) {
			found = append(found, fmt.Sprintf("%s [%v] imports %s [%v]: a package imports lower ranks only, never a peer", u.dir, own, dir, other))
		}
		if !known && !within(u.dir, owner(dir)) {
			found = append(found, fmt.Sprintf("%s [%v] imports %s, which is no part of the server", u.dir, own, dir))
		}
	}
	return found
}

// readLayers reads the ranks out of the Layers in ARCHITECTURE.md, the highest layer first. A line has folders, then
// their packages from low to high: "a/  x, y < z" ranks a/x and a/y below a/z. A dot is the folder itself, a star every other folder in it.
func readLayers(text string) map[string]float64 {
	line := regexp.MustCompile(`(?m)^((?:[a-z/]+/ )+) *((?:[a-z]+|[.*])(?:(?:, | < )(?:[a-z]+|[.*]))*)(?:  |$)`)
	layers := map[string]float64{}
	found := line.FindAllStringSubmatch(text, -1)
	for i, m := range found {
		for step, peers := range strings.Split(m[2], " < ") {
			for _, name := range strings.Split(peers, ", ") {
				for _, folder := range strings.Fields(m[1]) {
					layers[path.Join(folder, name)] = float64((len(found)-i)*10 + step)
				}
			}
		}
	}
	return layers
}

// readUnits parses the imports of every Go file of the module below root, whatever its build constraints; nested modules are left out.
func readUnits(root string) ([]unit, error) {
	units := map[string]*unit{}
	err := filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if entry.IsDir() {
			_, nested := os.Stat(filepath.Join(file, "go.mod"))
			if file != root && (nested == nil || strings.HasPrefix(name, ".") || name == "testdata" || name == "node_modules") {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") {
			return nil
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, filepath.Dir(file))
		if err != nil {
			return err
		}
		dir := filepath.ToSlash(rel)
		if units[dir] == nil {
			units[dir] = &unit{dir: dir}
		}
		to := &units[dir].imports
		if strings.HasSuffix(name, "_test.go") {
			to = &units[dir].tests
		}
		for _, spec := range parsed.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			*to = append(*to, imported)
		}
		return nil
	})
	list := []unit{}
	for _, u := range units {
		slices.Sort(u.imports)
		u.imports = slices.Compact(u.imports)
		list = append(list, *u)
	}
	slices.SortFunc(list, func(a, b unit) int { return strings.Compare(a.dir, b.dir) })
	return list, err
}

func TestLayers(t *testing.T) {
	text, err := os.ReadFile("ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	layers := readLayers(string(text))
	units, err := readUnits(".")
	if err != nil {
		t.Fatal(err)
	}
	if len(layers) < 15 || len(units) < 20 {
		t.Fatalf("found %d ranks and %d packages only: this test no longer reads what it should", len(layers), len(units))
	}
	for _, fault := range faults(units, layers) {
		t.Error(fault)
	}
	for dir := range layers {
		if path.Base(dir) != "*" && !slices.ContainsFunc(units, func(u unit) bool { return u.dir == dir }) {
			t.Errorf("ARCHITECTURE.md lists %s, which does not exist", dir)
		}
	}
}

// No module with a licence that is not free comes in through another one either.
func TestModuleLicences(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for word := range strings.FieldsSeq(string(text)) {
		if forbidden(word) {
			t.Errorf("go.mod requires %s, whose licence this project cannot carry", word)
		}
	}
}

// The rules catch what they are for.
func TestLayersCatchesFaults(t *testing.T) {
	layers := readLayers(`
internal/core/     lease < token, acl
engine/ auth/      *                 a folder each
engine/            .                 the contract
internal/storage/  . < raftstore     data
`)
	tests := []struct {
		name, dir string
		imports   []string
		want      string // nothing: allowed
	}{
		{"down", "internal/core/token", []string{"fmt", "github.com/strongroom/strongroom/internal/storage", "github.com/strongroom/strongroom/engine"}, ""},
		{"up", "internal/storage", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"into its own folder, up", "internal/storage", []string{"github.com/strongroom/strongroom/internal/storage/raftstore"}, "lower ranks only"},
		{"peer", "internal/core/token", []string{"github.com/strongroom/strongroom/internal/core/acl"}, "never a peer"},
		{"engine on the contract", "engine/transit", []string{"github.com/strongroom/strongroom/engine"}, ""},
		{"engine sees tokens", "engine/transit", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"method sees tokens", "auth/ldap", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"engine on an engine", "engine/transit", []string{"github.com/strongroom/strongroom/engine/kv"}, "never a peer"},
		{"engine on its own folder", "engine/pki", []string{"github.com/strongroom/strongroom/engine/pki/acme"}, ""},
		{"harness", "internal/storage/storagetest", []string{"github.com/strongroom/strongroom/internal/storage"}, ""},
		{"program on a harness", "internal/storage", []string{"github.com/strongroom/strongroom/internal/storage/storagetest"}, "lower ranks only"},
		{"operator on the server", "operator/vaultauth", []string{"github.com/strongroom/strongroom/internal/storage"}, "may import only operator/, api/"},
		{"operator's program on the server", "cmd/strongroom-operator", []string{"github.com/strongroom/strongroom/internal/server"}, "may import only operator/, api/, config/"},
		{"operator on itself", "operator/vaultauth", []string{"github.com/strongroom/strongroom/operator/condition", "github.com/strongroom/strongroom/api/v1beta1"}, ""},
		{"API types on the operator", "api/v1beta1", []string{"github.com/strongroom/strongroom/operator"}, "may import only api/"},
		{"command line on internals", "internal/cli", []string{"github.com/strongroom/strongroom/internal/storage"}, "may import only internal/cli/"},
		{"server on the operator", "internal/core/token", []string{"github.com/strongroom/strongroom/operator"}, "no part of the server"},
		{"UI on anything", "ui", []string{"github.com/strongroom/strongroom/engine"}, "may import only ui/"},
		{"programs and tests on anything", "cmd/strongroom", []string{"github.com/strongroom/strongroom/internal/core/token", "github.com/strongroom/strongroom/operator"}, ""},
		{"unlisted", "internal/brandnew", nil, "add it to the Layers"},
		{"Vault itself", "internal/core/token", []string{"github.com/hashicorp/vault/builtin/logical/kv"}, "licence"},
		{"Vault's operator", "test/integration/e2e", []string{"github.com/hashicorp/vault-secrets-operator/api/v1beta1"}, "licence"},
		{"Vault's client", "internal/cli", []string{"github.com/hashicorp/vault/api", "github.com/hashicorp/vault/api/auth/kubernetes"}, ""},
	}
	for _, test := range tests {
		got := strings.Join(faults([]unit{{dir: test.dir, imports: test.imports}}, layers), "\n")
		if (test.want == "") != (got == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
	if got := faults([]unit{{dir: "internal/core/token", tests: []string{"github.com/hashicorp/vault/vault"}}}, layers); len(got) != 1 {
		t.Errorf("a test's import of Vault: %q", got)
	}
}
