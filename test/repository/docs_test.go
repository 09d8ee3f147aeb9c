package repository_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// pages are the Markdown files of the module, by path, without the code in them.
func pages(t *testing.T) map[string]string {
	t.Helper()
	code := regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]*`")
	found := map[string]string{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := d.Name(); d.IsDir() && path != "." && (strings.HasPrefix(name, ".") || name == "node_modules" || name == "bin" || name == "dist") {
			return filepath.SkipDir
		}
		if d.IsDir() || filepath.Ext(path) != ".md" {
			return nil
		}
		text, err := os.ReadFile(path)
		found[filepath.ToSlash(path)] = code.ReplaceAllStringFunc(string(text), func(s string) string {
			if strings.HasPrefix(s, "`") && !strings.HasPrefix(s, "```") {
				return s[1 : len(s)-1] // headings have code in them, and anchors its text
			}
			return ""
		})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// anchors are the names by which links reach the headings of a page, as GitHub makes them.
func anchors(page string) map[string]bool {
	found := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^#+ +(.+?) *$`).FindAllStringSubmatch(page, -1) {
		title := regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`).ReplaceAllString(m[1], "$1")
		found[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
				return unicode.ToLower(r)
			}
			return -1
		}, title)] = true
	}
	return found
}

// Every link to a file or a heading of this repository leads there.
func TestLinksResolve(t *testing.T) {
	t.Chdir(root)
	all := pages(t)
	if len(all) < 50 {
		t.Fatalf("found %d pages only: this test no longer reads what it should", len(all))
	}
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	for path, text := range all {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") || strings.HasPrefix(m[1], "mailto:") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := path
			if file != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(path), file))
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", path, m[1])
			} else if anchor != "" && !anchors(all[target])[anchor] {
				t.Errorf("%s links to %s, but %s has no such heading", path, m[1], target)
			}
		}
	}
}

// Every decision that code or docs cite by its number has a page.
func TestDecisionsExist(t *testing.T) {
	t.Chdir(root)
	cited := regexp.MustCompile(`\bADR (\d+)|docs/adr/(\d{4})`)
	seen := 0
	check := func(path, text string) {
		for _, m := range cited.FindAllStringSubmatch(text, -1) {
			number := m[1] + m[2]
			number = strings.Repeat("0", max(0, 4-len(number))) + number
			if found, _ := filepath.Glob("docs/adr/" + number + "-*.md"); len(found) != 1 {
				t.Errorf("%s cites decision %s, which has no page in docs/adr", path, number)
			}
			seen++
		}
	}
	for path, text := range pages(t) {
		check(path, text)
	}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "node_modules") {
			return filepath.SkipDir
		}
		if err != nil || filepath.Ext(path) != ".go" || path == "test/repository/docs_test.go" {
			return err
		}
		text, err := os.ReadFile(path)
		check(path, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if seen < 20 {
		t.Errorf("found %d citations only: this test no longer reads what it should", seen)
	}
}

// settings are what the server's configuration and environment may hold, as its decoder names them.
func settings(t *testing.T) []string {
	t.Helper()
	var files []string
	for _, pattern := range []string{"internal/server/*.go", "internal/server/*config/*.go"} {
		matches, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, matches...)
	}

	names := map[string]bool{}
	word, variable := regexp.MustCompile(`^[a-z][a-z0-9_]+$`), regexp.MustCompile(`^VAULT_[A-Z0-9_]+$`)
	note := func(n ast.Node, decoding bool) {
		ast.Inspect(n, func(n ast.Node) bool {
			if kv, ok := n.(*ast.KeyValueExpr); ok { // {name: "current_key", env: "VAULT_…"}
				key, named := kv.Key.(*ast.Ident)
				value, isText := kv.Value.(*ast.BasicLit)
				if named && key.Name == "name" && isText {
					names[strings.Trim(value.Value, `"`)] = true
				}
			}
			if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING {
				if s := strings.Trim(text.Value, `"`); variable.MatchString(s) || decoding && word.MatchString(s) {
					names[s] = true
				}
			}
			return true
		})
	}
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			note(d, ok && f.Recv != nil && slices.Contains([]string{"decoder", "Stanzas"}, receiver(f.Recv.List[0].Type)))
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// Every setting of the server has its line in the reference.
func TestConfigurationIsDocumented(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile("docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	all := settings(t)
	if len(all) < 150 {
		t.Fatalf("found %d settings only: this test no longer reads what it should", len(all))
	}
	for _, name := range all {
		if !regexp.MustCompile("[`\"]" + name + "[`\" ]").Match(text) {
			t.Errorf("docs/reference/configuration.md lacks the setting `%s`", name)
		}
	}
}

// Every error that the docs explain is one that the programs still print, and every status of a resource is explained.
func TestErrorsAreAsDocumented(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile("docs/operations/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	var reasons []string
	reason := regexp.MustCompile(`(?m)^\tReason\w+ += "(\w+)"`)
	for _, root := range []string{"api", "cmd", "internal"} {
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := os.ReadFile(path)
			source.Write(file)
			for _, m := range reason.FindAllSubmatch(file, -1) {
				reasons = append(reasons, string(m[1]))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	// Of Raft's library and of Go's: their words are documented as they are.
	known := strings.ReplaceAll(source.String(), `\"`, `"`) + "failed to contact quorum of nodes, stepping down"
	rows := regexp.MustCompile("(?m)^\\| (`[^|]+`) \\|").FindAllStringSubmatch(string(text), -1)
	if len(rows) < 30 || len(reasons) < 15 {
		t.Fatalf("found %d errors and %d reasons only: this test no longer reads what it should", len(rows), len(reasons))
	}
	for _, row := range rows {
		for _, part := range strings.FieldsFunc(row[1], func(r rune) bool { return r == '`' || r == '…' }) {
			if part = strings.TrimSpace(part); part != "," && !strings.Contains(known, part) {
				t.Errorf("docs/operations/troubleshooting.md explains %q, which nothing prints", part)
			}
		}
	}
	for _, name := range reasons {
		if !strings.Contains(string(text), "`"+name+"`") {
			t.Errorf("docs/operations/troubleshooting.md does not explain the status %s", name)
		}
	}
}

// A reader must be able to reach every page of the manual from the index, or from the list of runbooks.
func TestIndexListsEveryPage(t *testing.T) {
	t.Chdir(root)
	all := pages(t)
	for path := range all {
		page, inManual := strings.CutPrefix(path, "docs/")
		if !inManual || page == "README.md" || strings.HasPrefix(page, "adr/") || strings.HasPrefix(page, "format/") {
			continue
		}
		index := "docs/README.md"
		if runbook, ok := strings.CutPrefix(page, "operations/"); ok && runbook != "README.md" {
			index, page = "docs/operations/README.md", runbook
		}
		if !strings.Contains(all[index], "]("+page+")") {
			t.Errorf("%s does not link to %s", index, path)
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
