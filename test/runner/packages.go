package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The packages through which tests start real servers and a real Kubernetes.
const (
	serversHelper    = "./test/helpers/cluster"
	kubernetesHelper = "./test/helpers/kubetest"
)

// packages are those of the module, by their names on the command line: "." or "./engine/kv".
type packages map[string]*goPackage

type goPackage struct {
	imports     []string // packages of the module
	testImports []string
	embedded    []string // files, relative to the module's root
	testSource  string   // all test files, concatenated
	concurrent  bool     // its code or tests start goroutines
}

var startsGoroutines = regexp.MustCompile(`(?m)^\s*go (func\b|[a-zA-Z]+[.(])|\.Go\(|\bt\.Parallel\(|httptest\.New|synctest|vaulttest`)

// listed is a package as go list prints it.
type listed struct {
	ImportPath, Dir                    string
	Module                             struct{ Path string }
	Imports, TestImports, XTestImports []string
	EmbedFiles                         []string
}

// loadPackages reads the packages of the module in dir. It includes those that do not compile, so that their jobs fail.
func loadPackages(ctx context.Context, dir string) (packages, error) {
	out, err := output(ctx, dir, "go", "list", "-e", "-json=ImportPath,Dir,Module,Imports,TestImports,XTestImports,EmbedFiles", "./...")
	if err != nil {
		return nil, err
	}
	all := packages{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var l listed
		if err := decoder.Decode(&l); err != nil {
			return nil, fmt.Errorf("decode the output of go list: %w", err)
		}
		name := "." + strings.TrimPrefix(l.ImportPath, l.Module.Path)
		p := &goPackage{imports: l.local(l.Imports), testImports: l.local(slices.Concat(l.TestImports, l.XTestImports))}
		for _, file := range l.EmbedFiles {
			p.embedded = append(p.embedded, filepath.Join(name, file))
		}
		if err := p.readSource(l.Dir); err != nil {
			return nil, err
		}
		all[name] = p
	}
	return all, nil
}

// local returns the names of those import paths that belong to the module.
func (l listed) local(paths []string) (names []string) {
	for _, path := range paths {
		if rest, ok := strings.CutPrefix(path, l.Module.Path); ok && (rest == "" || rest[0] == '/') {
			names = append(names, "."+rest)
		}
	}
	return names
}

func (p *goPackage) readSource(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".go" || !file.Type().IsRegular() {
			continue
		}
		source, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		p.concurrent = p.concurrent || startsGoroutines.Match(source)
		if strings.HasSuffix(file.Name(), "_test.go") {
			p.testSource += string(source)
		}
	}
	return nil
}

func (all packages) names() []string { return slices.Sorted(maps.Keys(all)) }

// testDeps is the set of packages that a package and its tests import, directly or not.
func (all packages) testDeps(name string) map[string]bool {
	deps := map[string]bool{}
	for queue := slices.Concat(all[name].imports, all[name].testImports); len(queue) > 0; queue = queue[1:] {
		if dep := queue[0]; !deps[dep] {
			deps[dep] = true
			if p := all[dep]; p != nil { // nil if the change deletes it
				queue = append(queue, p.imports...)
			}
		}
	}
	return deps
}

// within reports whether a package is one of the given ones, or below one of them.
func within(name string, parents ...string) bool {
	return slices.ContainsFunc(parents, func(parent string) bool { return name == parent || strings.HasPrefix(name, parent+"/") })
}
