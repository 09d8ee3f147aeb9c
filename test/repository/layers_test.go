package repository_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// unit is one package: its directory below the module's root, and what it imports.
type unit struct {
	dir     string
	imports []string // of the files that are built into programs
	tests   []string // of its tests: they may cross layers, not licences
}

const module = "github.com/strongroom/strongroom/"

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

// rankOf returns the rank of dir. A package's test harness, such as storage/storagetest, ranks just above that package.
func rankOf(layers map[string]float64, dir string) (float64, bool) {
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

// owner returns the engine, auth method or group of commands that contains dir, or else dir. Imports within an owner are not checked.
func owner(dir string) string {
	for _, parent := range []string{"internal/engine/", "internal/auth/", "internal/cli/commands/"} {
		if rest, ok := strings.CutPrefix(dir, parent); ok {
			name, _, _ := strings.Cut(rest, "/")
			return parent + name
		}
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

// layering returns the ways in which u breaks the layers.
func layering(u unit, layers map[string]float64) []string {
	i := slices.IndexFunc(areas, func(a area) bool { return within(u.dir, a.dir) })
	own, isRanked := rankOf(layers, u.dir)
	needsRank := i < 0 || areas[i].dir == "internal/cli"
	if needsRank && !isRanked {
		return []string{u.dir + " has no rank: add it to ranks_test.go, after all that it imports"}
	}

	var found []string
	for _, imported := range u.imports {
		dir, isOurs := strings.CutPrefix(imported, module)
		if !isOurs || owner(dir) == owner(u.dir) {
			continue
		}

		other, hasRank := rankOf(layers, dir)
		switch {
		case i >= 0 && !within(dir, areas[i].dir):
			if !slices.ContainsFunc(areas[i].allowed, func(top string) bool { return within(dir, top) || top == dir+"/." }) {
				found = append(found, fmt.Sprintf("%s imports %s: outside %s, it may import only %v", u.dir, dir, areas[i].dir, areas[i].allowed))
			}
		case !needsRank:
		case within(u.dir, "internal/engine") && within(dir, "internal/auth"):
			found = append(found, fmt.Sprintf("%s imports %s: move what both need to internal/engine", u.dir, dir))
		case !hasRank, within(dir, "internal/cli") != within(u.dir, "internal/cli"):
			found = append(found, fmt.Sprintf("%s imports %s, which is not part of the server", u.dir, dir))
		case other >= own:
			found = append(found, fmt.Sprintf("%s imports %s: a package imports lower ranks only, never a peer", u.dir, dir))
		}
	}
	return found
}

// numberRanks returns each package's position in ranks.
func numberRanks(ranks []rank) map[string]float64 {
	layers := map[string]float64{}
	for i, r := range ranks {
		for dir := range strings.FieldsSeq(r.dirs) {
			for name := range strings.FieldsSeq(r.names) {
				layers[path.Join(dir, name)] = float64(i)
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
	t.Chdir(root)
	layers := numberRanks(slices.Concat(serverRanks, cliRanks))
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
			t.Errorf("ranks_test.go lists %s, which does not exist", dir)
		}
	}
}

// Only the resources' types are for others to import. The other packages outside internal/ are binaries, tools and embedded files.
func TestOnePublicPackage(t *testing.T) {
	t.Chdir(root)
	units, err := readUnits(".")
	if err != nil {
		t.Fatal(err)
	}

	for _, u := range units {
		top, _, _ := strings.Cut(u.dir, "/")
		isPrivate := slices.Contains([]string{"internal", "cmd", "build", "test"}, top)
		onlyEmbeds := slices.Equal(u.imports, []string{"embed"})
		if !isPrivate && !onlyEmbeds && u.dir != "api/v1beta1" {
			t.Errorf("other modules can import %s: move it below internal/", u.dir)
		}
	}
}

// No module with a licence that is not free comes in through another one either.
func TestModuleLicences(t *testing.T) {
	t.Chdir(root)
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
	layers := numberRanks(slices.Concat(serverRanks, cliRanks))
	tests := []struct {
		name, dir string
		imports   []string
		want      string // nothing: allowed
	}{
		{"down", "internal/core/token", []string{"fmt", "github.com/strongroom/strongroom/internal/storage", "github.com/strongroom/strongroom/internal/engine"}, ""},
		{"up", "internal/storage", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"into its own folder, up", "internal/storage", []string{"github.com/strongroom/strongroom/internal/storage/raftstore"}, "lower ranks only"},
		{"peer", "internal/core/token", []string{"github.com/strongroom/strongroom/internal/core/acl"}, "never a peer"},
		{"engine on the contract", "internal/engine/transit", []string{"github.com/strongroom/strongroom/internal/engine"}, ""},
		{"engine sees tokens", "internal/engine/transit", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"method sees tokens", "internal/auth/ldap", []string{"github.com/strongroom/strongroom/internal/core/token"}, "lower ranks only"},
		{"engine on an engine", "internal/engine/transit", []string{"github.com/strongroom/strongroom/internal/engine/kv"}, "never a peer"},
		{"engine on its own folder", "internal/engine/pki", []string{"github.com/strongroom/strongroom/internal/engine/pki/acme"}, ""},
		{"harness", "internal/storage/storagetest", []string{"github.com/strongroom/strongroom/internal/storage"}, ""},
		{"program on a harness", "internal/storage", []string{"github.com/strongroom/strongroom/internal/storage/storagetest"}, "lower ranks only"},
		{"engine on auth", "internal/engine/ldap", []string{module + "internal/auth"}, "move what both need"},
		{"method on an engine", "internal/auth/ldap", []string{module + "internal/engine/kv"}, "never a peer"},
		{"agent on the operator", "internal/agent", []string{module + "internal/operator/pace"}, "outside internal/agent,"},
		{"plugin on the operator", "internal/cli/kubectl", []string{module + "internal/operator/pace"}, "outside internal/cli/kubectl,"},
		{"operator on the server", "internal/operator/kinds/vaultauth", []string{"github.com/strongroom/strongroom/internal/storage"}, "outside internal/operator,"},
		{"operator's program on the server", "cmd/strongroom-operator", []string{"github.com/strongroom/strongroom/internal/server"}, "outside cmd/strongroom-operator,"},
		{"operator on itself", "internal/operator/kinds/vaultauth", []string{"github.com/strongroom/strongroom/internal/operator/condition", "github.com/strongroom/strongroom/api/v1beta1"}, ""},
		{"API types on the operator", "api/v1beta1", []string{"github.com/strongroom/strongroom/internal/operator"}, "outside api,"},
		{"command line on internals", "internal/cli", []string{"github.com/strongroom/strongroom/internal/storage"}, "outside internal/cli,"},
		{"command line on the heartbeat", "internal/cli", []string{module + "internal/doctor/heartbeat"}, "outside internal/cli,"},
		{"group on the core", "internal/cli/commands/kv", []string{module + "internal/cli", module + "internal/cli/mfa"}, ""},
		{"group on a group", "internal/cli/commands/kv", []string{module + "internal/cli/commands/login"}, "never a peer"},
		{"group on a part of a group", "internal/cli/commands/kv", []string{module + "internal/cli/commands/run/mask"}, "never a peer"},
		{"group on its own part", "internal/cli/commands/run", []string{module + "internal/cli/commands/run/mask"}, ""},
		{"core on a group", "internal/cli", []string{module + "internal/cli/commands/run/mask"}, "lower ranks only"},
		{"server on the CLI", "internal/server", []string{module + "internal/cli/dotenv"}, "not part of the server"},
		{"server on the operator", "internal/core/token", []string{"github.com/strongroom/strongroom/internal/operator"}, "not part of the server"},
		{"UI on anything", "ui", []string{"github.com/strongroom/strongroom/internal/engine"}, "outside ui,"},
		{"programs and tests on anything", "cmd/strongroom", []string{"github.com/strongroom/strongroom/internal/core/token", "github.com/strongroom/strongroom/internal/operator"}, ""},
		{"unlisted", "internal/brandnew", nil, "has no rank"},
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
