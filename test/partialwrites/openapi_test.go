package partialwrites

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// A route is a path of the OpenAPI document that accepts writes.
type route struct {
	path        string
	description string
	methods     []string
	parameters  map[string]parameter
}

type parameter struct {
	Type, Format, Description string
	Enum                      []any
	Default                   any
}

var aliasDescription = regexp.MustCompile(`^(?:Old name of|Legacy name for|Alias for) (\w+)\.`)

// canonical resolves a name that is documented as an alias.
func (r route) canonical(name string) string {
	if match := aliasDescription.FindStringSubmatch(r.parameters[name].Description); match != nil {
		return match[1]
	}
	return name
}

// documentsEffect reports whether a parameter's description names another that it changes. Read-only fields need no mention.
func (r route) documentsEffect(name, changed string) bool {
	_, isParameter := r.parameters[changed]
	return !isParameter || strings.Contains(r.parameters[name].Description, changed)
}

var placeholder = regexp.MustCompile(`\{\w+\}|` + variable.String())

// shape replaces a path's parameters or variables with *. OpenAPI describes tuning as part of the mount's route.
func shape(path string) string {
	path = placeholder.ReplaceAllString(strings.Trim(path, "/"), "*")
	return strings.NewReplacer("sys/mounts/auth/", "sys/mounts/", "/tune", "").Replace(path)
}

// readRoutes returns the routes by their shapes.
func readRoutes(t *testing.T, s *server) map[string]route {
	type operation struct {
		RequestBody struct {
			Content map[string]struct{ Schema map[string]string }
		}
	}
	type document struct {
		Paths map[string]struct {
			Description string
			Post, Patch *operation
		}
		Components struct {
			Schemas map[string]struct{ Properties map[string]parameter }
		}
	}
	doc := decode[document](t, must(s.send(t.Context(), "GET", "sys/internal/specs/openapi", nil))(t))

	routes := map[string]route{}
	for name, item := range doc.Paths {
		r := route{path: shape(name), description: item.Description}
		operations := map[string]*operation{"POST": item.Post, "PATCH": item.Patch}
		for _, method := range sortedKeys(operations) {
			if operations[method] == nil {
				continue
			}

			r.methods = append(r.methods, method)
			for _, content := range operations[method].RequestBody.Content {
				r.parameters = doc.Components.Schemas[path.Base(content.Schema["$ref"])].Properties
			}
			routes[r.path] = r
		}
	}
	return routes
}
