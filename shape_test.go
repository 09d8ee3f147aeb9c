package strongroom_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	mostFields  = 20
	mostMethods = 25
)

// mirrors are the types that may have more fields, as each mirrors a document or a table.
var mirrors = []string{
	"internal/cli.mountFlags", // the flags of `secrets enable` and `auth enable`
	"operator.Options",        // the operator's flags; grouping them would break importers
}

// shape is how large a type is.
type shape struct{ fields, tagged, methods int }

// No type knows too much. Fields with a tag are those of a document, and do not count.
func TestTypesAreSmall(t *testing.T) {
	shapes := map[string]*shape{}
	of := func(path, name string) *shape {
		key := filepath.Dir(path) + "." + name
		if shapes[key] == nil {
			shapes[key] = &shape{}
		}
		return shapes[key]
	}
	goFiles(t, func(path string, file *ast.File) {
		if strings.HasSuffix(path, "_test.go") || strings.HasPrefix(filepath.Base(path), "zz_generated") {
			return
		}
		for _, decl := range file.Decls {
			switch d := decl.(type) {
			case *ast.FuncDecl:
				if d.Recv != nil {
					of(path, receiver(d.Recv.List[0].Type)).methods++
				}
			case *ast.GenDecl:
				if d.Tok == token.TYPE {
					measure(d.Specs, func(name string) *shape { return of(path, name) })
				}
			}
		}
	})
	if len(shapes) < 500 {
		t.Fatalf("found %d types only: this test no longer reads what it should", len(shapes))
	}
	var found []string
	for name, s := range shapes {
		if s.methods > mostMethods || s.fields-s.tagged > mostFields && !slices.Contains(mirrors, name) {
			found = append(found, fmt.Sprintf("%s has %d methods and %d fields: split it by what it owns", name, s.methods, s.fields))
		}
	}
	slices.SortFunc(found, cmp.Compare)
	for _, fault := range found {
		t.Error(fault)
	}
}

// measure counts the fields of the structs that specs declare.
func measure(specs []ast.Spec, of func(name string) *shape) {
	for _, spec := range specs {
		declared := spec.(*ast.TypeSpec)
		structure, ok := declared.Type.(*ast.StructType)
		if !ok {
			continue
		}
		s := of(declared.Name.Name)
		for _, field := range structure.Fields.List {
			names := max(1, len(field.Names))
			s.fields += names
			if field.Tag != nil {
				s.tagged += names
			}
		}
	}
}

// receiver is the name of a method's type.
func receiver(expr ast.Expr) string {
	switch e := expr.(type) {
	case *ast.StarExpr:
		return receiver(e.X)
	case *ast.IndexExpr:
		return receiver(e.X)
	case *ast.IndexListExpr:
		return receiver(e.X)
	case *ast.Ident:
		return e.Name
	}
	return "?"
}
