package partialwrites

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// A writer is one way to update an object.
type writer struct {
	method, path string
	route        route
	names        []string // of the fields to write
}

func (w writer) String() string { return w.method + " " + w.path }

func (w writer) replaces() bool {
	return w.method == "POST" && strings.Contains(w.route.description, engine.Replaces)
}

// newChecker chooses the writers and values of an object.
func newChecker(t *testing.T, s *server, o *object, routes map[string]route, common map[string][]any) *checker {
	c := &checker{
		server: s,
		object: o,
		random: rand.New(rand.NewPCG(*seed, 0)),
		values: map[string][]any{},
		first:  fields{},
		needed: map[string]bool{},
	}

	for _, path := range o.paths() {
		r, ok := routes[shape(path)]
		if !ok {
			t.Fatalf("objects.yaml: %s is not a route that accepts writes", path)
		}

		names := o.fieldNames(r)
		for _, name := range names {
			c.chooseValues(r, name, common)
		}
		for _, method := range r.methods {
			c.writers = append(c.writers, writer{method: method, path: path, route: r, names: names})
		}
	}
	return c
}

// fieldNames returns the fields to write through a route. Values adds nested fields, and those of a free-form route.
func (o *object) fieldNames(r route) []string {
	names := sortedKeys(r.parameters)
	for _, name := range sortedKeys(o.Values) {
		outer, _, isNested := strings.Cut(name, ".")
		if isNested {
			names = slices.DeleteFunc(names, func(n string) bool { return n == outer })
			names = append(names, name)
		}
	}

	return slices.DeleteFunc(names, func(name string) bool {
		if o.Only {
			return o.Values[r.canonical(name)] == nil
		}
		return isListed(o.Omit, r.canonical(name))
	})
}

func (c *checker) chooseValues(r route, name string, common map[string][]any) {
	name = r.canonical(name)
	if c.values[name] != nil {
		return
	}

	values, isGiven := c.object.Values[name]
	if !isGiven {
		values = common[name]
	}
	if values == nil {
		values = generate(c.random, name, r.parameters[name])
	}
	c.values[name] = values

	startsUnset := !isGiven && c.object.fixedList(name) != ""
	if !startsUnset && values[0] != nil {
		c.first[name] = values[0]
	}
}
