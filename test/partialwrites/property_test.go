package partialwrites

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A checker tests one object.
type checker struct {
	server  *server
	object  *object
	random  *rand.Rand
	writers []writer
	values  map[string][]any // by canonical name
	first   fields           // creates the object

	state     fields          // of the current copy
	sent      fields          // what created the current copy, and the accepted writes since
	isChanged bool            // the current copy differs from a new one
	needed    map[string]bool // the keys of Fixed and Derived that applied
}

func (c *checker) check(t *testing.T) {
	c.reset(t)
	defer c.server.remove(t, c.object)

	for name := range c.object.Stored {
		if c.state[name] == nil {
			t.Errorf("the stored record has no value for %s", name)
		}
	}

	for _, w := range c.writers {
		for _, name := range w.names {
			c.checkField(t, w, name)
		}

		c.walk(t, w)
		if w.replaces() {
			c.checkReplaces(t, w)
		} else {
			c.checkEmptyWrite(t, w)
		}
	}

	exceptions := strings.Fields(strings.Join(sortedKeys(c.object.Fixed), " "))
	for _, exception := range append(exceptions, sortedKeys(c.object.Derived)...) {
		if !c.needed[exception] {
			t.Errorf("the exception %q is not needed: remove it", exception)
		}
	}
}

// reset provides a copy of the object that has the first values.
func (c *checker) reset(t *testing.T) {
	c.sent = c.first
	if c.state != nil {
		if !c.isChanged {
			return
		}
		c.server.remove(t, c.object)
	}

	c.server.create(t, c.object, c.first)
	c.state = c.server.observe(t, c.object)
	c.isChanged = false
}

// checkField writes each value of a field to a new copy. At least one must change the field.
func (c *checker) checkField(t *testing.T, w writer, name string) {
	values := c.values[w.route.canonical(name)]

	isCovered := false
	var rejection error
	for _, value := range values {
		c.reset(t)
		changed, err := c.write(t, w, name, value)
		isCovered = isCovered || changed
		rejection = cmp.Or(err, rejection)
	}

	if c.object.Use != "" {
		c.server.call(t, "POST", c.object.Use, nil)
	}

	for _, value := range edgeValues(values[len(values)-1]) {
		_, _ = c.write(t, w, name, value) // it may be rejected
	}

	isFixed := c.object.Fixed[c.object.fixedList(name)] != ""
	onlyCreates := c.object.OnlyCreates && w.path == c.object.Path
	c.needed[name] = true

	mustStay := isFixed || onlyCreates
	switch {
	case isCovered && mustStay:
		t.Errorf("%v changed %s, but objects.yaml says that it cannot", w, name)
	case !isCovered && !mustStay:
		t.Errorf("%v: no write changed %s: give it values in objects.yaml (error: %v)", w, name, rejection)
	}
}

// walk moves one copy to the second values, back, to empty values, and back again. All passes have the same order,
// so each write meets every other field with each of these values.
func (c *checker) walk(t *testing.T, w writer) {
	c.reset(t)
	order := c.random.Perm(len(w.names))
	for pass := range 4 {
		for _, i := range order {
			values := c.values[w.route.canonical(w.names[i])]
			second := values[1%len(values)]
			empty := second
			if edges := edgeValues(second); len(edges) > 1 && !isListed(c.object.NeverEmpty, w.names[i]) {
				empty = edges[1]
			}

			_, _ = c.write(t, w, w.names[i], []any{second, values[0], empty, values[0]}[pass]) // some combinations are invalid
		}
	}
}

// write checks the property for one write. It returns whether the field changed, or why the server rejected the write.
// A replacing route gets the other fields too, with their current values.
func (c *checker) write(t *testing.T, w writer, name string, value any) (changed bool, rejection error) {
	canonical := w.route.canonical(name)
	body := c.requiredFields(w)
	if w.replaces() {
		body = merge(body, c.sent)
	}
	delete(body, canonical)
	body[name] = value

	before := c.state
	rejection = c.send(t, w, merge(body, c.object.Routes[w.path]))
	if rejection == nil {
		c.sent = merge(c.sent, fields{canonical: value})
	}

	var faults []string
	for _, key := range changedKeys(before, c.state) {
		change := fmt.Sprintf("%s from %.60s to %.60s", key, encode(before[key]), encode(c.state[key]))
		rule := c.derivation(canonical, key)
		switch {
		case rejection != nil:
			faults = append(faults, change+" in a rejected write")
		case c.showsField(key, canonical):
			changed = true
		case rule != "":
			c.needed[rule] = true
			if !w.route.documentsEffect(canonical, key) {
				faults = append(faults, change+", which its description must mention")
			}
		case !isListed(c.object.Volatile, key):
			faults = append(faults, change)
		}
	}

	if len(faults) > 0 {
		t.Errorf("%v %s=%s changed %s", w, name, encode(value), strings.Join(faults, ", "))
	}
	return changed, rejection
}

// send writes to the current copy, and observes it again.
func (c *checker) send(t *testing.T, w writer, body fields) (rejection error) {
	method := w.method
	if method == "POST" {
		method = []string{"POST", "PUT"}[c.random.IntN(2)]
	}
	_, rejection = c.server.send(t.Context(), method, w.path, body)

	before := c.state
	c.state = c.server.observe(t, c.object)
	c.isChanged = c.isChanged || len(changedKeys(before, c.state)) > 0
	return rejection
}

func (c *checker) requiredFields(w writer) fields {
	body := fields{}
	for name, value := range c.sent {
		if w.method == "POST" && isListed(c.object.Required, name) {
			body[name] = value
		}
	}
	return body
}

// showsField reports whether a key of the state belongs to the field or one of its aliases.
func (c *checker) showsField(key, name string) bool {
	outer, _, _ := strings.Cut(key, ".")
	isAlias := slices.ContainsFunc(c.writers, func(w writer) bool { return w.route.canonical(outer) == name })
	return isAlias || isListed(name+" "+c.object.Shown[name], key)
}

// derivation returns the key of Derived that lets a write to the field change a key of the state, or "".
func (c *checker) derivation(name, key string) string {
	for rule, reason := range c.object.Derived {
		from, to, _ := strings.Cut(rule, "->")
		if reason != "" && isListed(from, name) && isListed(to, key) {
			return rule
		}
	}
	return ""
}

// checkEmptyWrite finds the resets of a route that has only one field.
func (c *checker) checkEmptyWrite(t *testing.T, w writer) {
	c.reset(t)
	before := c.state
	_ = c.send(t, w, merge(c.requiredFields(w), c.object.Routes[w.path])) // it may be rejected

	for _, key := range changedKeys(before, c.state) {
		if !isListed(c.object.Volatile, key) {
			t.Errorf("%v without fields changed %s", w, key)
		}
	}
}

// checkReplaces checks the route's description: the result of a write must not depend on any earlier value.
func (c *checker) checkReplaces(t *testing.T, w writer) {
	c.reset(t)
	minimal := merge(c.requiredFields(w), c.object.Routes[w.path])
	replace := func() fields {
		if err := c.send(t, w, minimal); err != nil {
			t.Fatalf("list the required fields in objects.yaml: %v", err)
		}
		return c.state
	}
	want := replace()

	for _, name := range w.names {
		for _, value := range c.values[w.route.canonical(name)] {
			body := merge(c.first, fields{w.route.canonical(name): value})
			_, _ = c.server.send(t.Context(), w.method, w.path, body) // checkField reports rejections

			for _, key := range changedKeys(want, replace()) {
				if c.showsField(key, name) {
					t.Errorf("%v is documented to replace the object, but it keeps %s", w, key)
				}
			}
		}
	}
}
