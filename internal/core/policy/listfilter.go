package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

const (
	listFilterKey = "list_scan_response_keys_filter_path"
	maxFilterText = 1024 // bytes

	maxFilterPath templatelimit.Limit = 16 << 10
)

// ListFilter maps a listed key to the path that decides whether the caller sees it
// (https://openbao.org/docs/rfcs/filtering-list).
type ListFilter struct {
	text     string
	template *template.Template
}

// parseListFilter accepts only text, .path, .key and a few functions, because a loop could run indefinitely.
func parseListFilter(text string) (ListFilter, error) {
	if len(text) > maxFilterText {
		return ListFilter{}, fmt.Errorf("it is over %d bytes long", maxFilterText)
	}

	functions := listFilterFunctions()
	trees, err := parse.Parse("filter", text, "", "", functions)
	if err != nil {
		return ListFilter{}, errors.New(strings.TrimPrefix(err.Error(), "template: filter:1: "))
	}

	tree := trees["filter"]
	isUnsupported := func(n parse.Node) bool { return n.Type() != parse.NodeText && n.Type() != parse.NodeAction }
	if len(trees) != 1 || slices.ContainsFunc(tree.Root.Nodes, isUnsupported) {
		return ListFilter{}, errors.New("conditions, loops and nested templates are not supported")
	}

	f := ListFilter{text: text}
	f.template, err = template.New("filter").Funcs(maxFilterPath.Funcs(functions)).Option("missingkey=error").AddParseTree("filter", tree)
	if err != nil {
		return ListFilter{}, err
	}

	// Two different keys must yield different paths.
	first, err := f.Path("folder/", "first")
	if err != nil {
		return ListFilter{}, err
	}
	if second, _ := f.Path("folder/", "second"); first == second {
		return ListFilter{}, errors.New("it does not use .key")
	}
	return f, nil
}

func listFilterFunctions() template.FuncMap {
	return template.FuncMap{"replace": maxFilterPath.Replace, "lowercase": strings.ToLower, "uppercase": strings.ToUpper}
}

// Path returns the path of a key in folder, which ends in a slash.
func (f ListFilter) Path(folder, key string) (string, error) {
	path, err := maxFilterPath.Execute(f.template, map[string]string{"path": folder, "key": key})
	return strings.TrimPrefix(path, "/"), err
}

func (f ListFilter) equal(other ListFilter) bool { return f.text == other.text }

func (r *Rule) setListFilter(n node) error {
	text, isString := n.scalar.(string)
	if isString && text == "" {
		return nil
	}

	f, err := parseListFilter(text)
	if !isString {
		err = errors.New("it is not a string")
	}
	if err != nil {
		return fmt.Errorf(`%s: %v. Write a template such as "{{ .path }}{{ .key }}"; the functions are replace, lowercase and uppercase`,
			listFilterKey, err)
	}

	r.ListFilters = append(r.ListFilters, f)
	return nil
}

// ListFilters returns the filters for a list or scan of path. A key must pass all of them. The caller must not change the slice.
func (a *ACL) ListFilters(path string) []ListFilter {
	if a == nil || a.root {
		return nil
	}
	if c := a.find(path, true); c != nil {
		return append(slices.Clip(c.ListFilters), a.limit.ListFilters(path)...)
	}
	return nil
}
