package goapi

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// qualifiedName matches a type's name in a declaration: "time".Duration, or "./engine".Request in our module.
var qualifiedName = regexp.MustCompile(`"([\w./~-]+)"\.(\w+)`)

func quotePath(p *types.Package) string {
	return strconv.Quote(strings.Replace(p.Path(), module, "./", 1))
}

func fullPath(path string) string {
	if dir, ok := strings.CutPrefix(path, "./"); ok {
		return module + dir
	}
	return path
}

// declarations returns sorted lines of the form "DIRECTORY DECLARATION". They declare the exported names of the public
// packages, and all of our types that these refer to, even unexported and internal ones.
func declarations(packages api) []string {
	var lines []string
	add := func(p *types.Package, declaration string) {
		lines = append(lines, strings.TrimPrefix(p.Path(), module)+" "+strings.ReplaceAll(declaration, quotePath(p)+".", ""))
	}

	seen := map[types.Object]bool{}
	var visit func(types.Object)
	visit = func(object types.Object) {
		if seen[object] {
			return
		}
		seen[object] = true

		add(object.Pkg(), "package "+object.Pkg().Name())
		for _, declaration := range declare(object) {
			add(object.Pkg(), declaration)
			for _, match := range qualifiedName.FindAllStringSubmatch(declaration, -1) {
				if p := packages[fullPath(match[1])]; p != nil {
					visit(p.Scope().Lookup(match[2]))
				}
			}
		}
	}

	for path, p := range packages {
		for _, name := range p.Scope().Names() {
			if isPublic(path) && token.IsExported(name) {
				visit(p.Scope().Lookup(name))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

func declare(object types.Object) []string {
	switch object := object.(type) {
	case *types.Const:
		return []string{declareConstant(object)}
	case *types.Func:
		return []string{"func " + object.Name() + formatSignature(object)}
	case *types.TypeName:
		return declareType(object)
	}
	return []string{"var " + object.Name() + " " + formatType(object.Type())}
}

func declareConstant(c *types.Const) string {
	value := c.Val().ExactString()
	if c.Val().Kind() == constant.Float {
		value = "1.0 * " + value // the value is a fraction
	}
	if c.Type() == types.Typ[types.UntypedRune] {
		value = `'\x00' + ` + value
	}

	if basic, ok := c.Type().(*types.Basic); ok && basic.Info()&types.IsUntyped != 0 {
		return fmt.Sprintf("const %s = %s", c.Name(), value)
	}
	return fmt.Sprintf("const %s %s = %s", c.Name(), formatType(c.Type()), value)
}

func declareType(name *types.TypeName) []string {
	head := "type " + formatType(name.Type())
	named, ok := name.Type().(*types.Named)
	if !ok {
		return []string{head + " = " + formatType(types.Unalias(name.Type()))}
	}

	underlying := formatType(named.Underlying())
	if s, ok := named.Underlying().(*types.Struct); ok {
		underlying = formatVisibleFields(s)
	}

	lines := []string{head + " " + underlying}
	for method := range named.Methods() {
		if method.Exported() {
			receiver := formatType(method.Signature().Recv().Type())
			lines = append(lines, fmt.Sprintf("func (%s) %s%s", receiver, method.Name(), formatSignature(method)))
		}
	}
	return lines
}

// formatVisibleFields omits unexported fields. An importer can only tell whether they make the struct incomparable.
func formatVisibleFields(s *types.Struct) string {
	var fields []string
	hidesIncomparable := false
	for field := range s.Fields() {
		switch {
		case field.Embedded():
			fields = append(fields, formatType(field.Type()))
		case field.Exported():
			fields = append(fields, field.Name()+" "+formatType(field.Type()))
		case !types.Comparable(field.Type()):
			hidesIncomparable = true
		}
	}

	if hidesIncomparable {
		fields = append(fields, "_ func()")
	}
	return "struct{" + strings.Join(fields, "; ") + "}"
}

func formatType(t types.Type) string { return types.TypeString(t, quotePath) }

func formatSignature(f *types.Func) string { return strings.TrimPrefix(formatType(f.Type()), "func") }

// parseDeclarations turns the result of declarations into one Go file for each package.
func parseDeclarations(t *testing.T, fset *token.FileSet, lines []string) sourceFiles {
	t.Helper()
	byDirectory := map[string][]string{}
	for _, line := range lines {
		dir, declaration, _ := strings.Cut(line, " ")
		byDirectory[dir] = append(byDirectory[dir], declaration)
	}

	files := sourceFiles{}
	for dir, lines := range byDirectory {
		file, err := parser.ParseFile(fset, dir, goSource(lines), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files[module+dir] = []*ast.File{file}
	}
	return files
}

func goSource(lines []string) string {
	var head, body strings.Builder
	for _, line := range lines {
		switch keyword, _, _ := strings.Cut(line, " "); keyword {
		case "package":
			fmt.Fprintln(&head, line)
		case "func":
			fmt.Fprintln(&body, line, "{}") // a generic function must have a body
		default:
			fmt.Fprintln(&body, line)
		}
	}

	aliases := map[string]string{}
	source := qualifiedName.ReplaceAllStringFunc(body.String(), func(name string) string {
		match := qualifiedName.FindStringSubmatch(name)
		path := fullPath(match[1])
		if aliases[path] == "" {
			aliases[path] = fmt.Sprint("_", len(aliases))
			fmt.Fprintf(&head, "import %s %q\n", aliases[path], path)
		}
		return aliases[path] + "." + match[2]
	})
	return head.String() + source
}
