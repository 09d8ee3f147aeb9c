package goapi

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

const module = "github.com/strongroom/strongroom/"

// sourceFiles holds the files of our packages, by import path.
type sourceFiles map[string][]*ast.File

// api holds our type-checked packages, by import path.
type api map[string]*types.Package

func isOurs(path string) bool { return strings.HasPrefix(path, module) }

func isPublic(path string) bool {
	isInternal := slices.Contains(strings.Split(path, "/"), "internal")
	return isOurs(path) && !isInternal && !strings.HasPrefix(path, module+"test/")
}

// currentPath translates import paths of the first release, whose module was named "strongroom".
func currentPath(path string) string {
	if dir, ok := strings.CutPrefix(path, "strongroom/"); ok {
		return module + dir
	}
	return path
}

type listedPackage struct {
	ImportPath, Name, Dir, Export string
	GoFiles, Imports              []string
}

func goList(t *testing.T, dir string, args ...string) map[string]listedPackage {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-buildvcs=false"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), gobuild.Env()...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}

	packages := map[string]listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		packages[currentPath(p.ImportPath)] = p
	}
	return packages
}

// parseModule parses the public packages in dir, and those of our packages that they import. mode is go's -mod flag.
func parseModule(t *testing.T, fset *token.FileSet, dir, mode string) sourceFiles {
	t.Helper()
	listed := goList(t, dir, mode, "-json=ImportPath,Name,Dir,GoFiles,Imports", "./...")
	files := sourceFiles{}

	var parse func(path string)
	parse = func(path string) {
		if files[path] != nil {
			return
		}
		p := listed[path]
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files[path] = append(files[path], file)
		}
		for _, imported := range p.Imports {
			parse(currentPath(imported))
		}
	}

	for path, p := range listed {
		if isPublic(path) && p.Name != "main" {
			parse(path)
		}
	}
	return files
}

// importDependencies returns an importer for the packages of other modules, in the versions that root requires.
func importDependencies(t *testing.T, fset *token.FileSet, root string, all ...sourceFiles) types.Importer {
	t.Helper()
	paths := map[string]bool{}
	for _, files := range all {
		for _, file := range slices.Concat(slices.Collect(maps.Values(files))...) {
			for _, spec := range file.Imports {
				if path, _ := strconv.Unquote(spec.Path.Value); !isOurs(currentPath(path)) {
					paths[path] = true
				}
			}
		}
	}

	listed := goList(t, root, slices.AppendSeq([]string{"-export", "-json=ImportPath,Export"}, maps.Keys(paths))...)
	return importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(listed[path].Export)
	})
}

type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

func typeCheck(t *testing.T, fset *token.FileSet, files sourceFiles, dependencies types.Importer) api {
	t.Helper()
	checked := api{}
	config := types.Config{IgnoreFuncBodies: true}
	config.Importer = importerFunc(func(path string) (*types.Package, error) {
		path = currentPath(path)
		if !isOurs(path) {
			return dependencies.Import(path)
		}
		if checked[path] != nil {
			return checked[path], nil
		}

		p, err := config.Check(path, fset, files[path], nil)
		checked[path] = p
		return p, err
	})

	for path := range files {
		if _, err := config.Importer.Import(path); err != nil {
			t.Fatalf("type-check %s: %v", path, err)
		}
	}
	return checked
}
