package partialwrites

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// An object is an entry of objects.yaml. Lists of names are separated by spaces, and "a.b" is the key b in the field a.
type object struct {
	Path    string // reads, writes and deletes the object; $NAME is new for each copy, and $ID is what Create returned
	Variant string // tells objects with the same path apart
	Create  string // the path that creates the object, if not Path
	Before  []step // prepares each copy
	After   []step // completes each copy
	Delete  string // the path that deletes a copy, if not Path
	Keep    bool   // do not delete the object, because the setup created it

	Routes      map[string]fields // more paths that update the object, with the fields that identify it
	Required    string            // the fields that a write must repeat
	OnlyCreates bool              `yaml:"only_creates"` // a second write to Path must change nothing

	Values     map[string][]any // the values of a field, if generated ones do not suit it; a first value of null is not sent
	Omit       string           // the fields that another variant tests
	NeverEmpty string           `yaml:"never_empty"` // fields that the walk does not clear, because a variant with Derived does
	Only       bool             // omit all fields without Values

	Reads    []string          // more paths that show fields
	Shown    map[string]string // the keys of a field in a response, if not its name
	Unwrap   string            // a field of the response that contains parameters
	Record   string            // a part of the object's line in an export
	Stored   map[string]string // the keys of write-only fields in Record
	Use      string            // a path to which a POST fails without the write-only fields, if exports omit them
	Volatile string            // timestamps and counters that any accepted write may change

	// These map to reasons, and fail the test if they are not needed.
	Fixed   map[string]string // fields that no write changes; they start unset unless they have Values
	Derived map[string]string // "a b -> c": a write to a or b may change c
}

// A step is a request that must succeed.
type step struct {
	Post, Get string
	Body      fields
	Save      map[string]string // the response's field for each variable
}

func readYAML[T any](t *testing.T, name string) (value T) {
	file := must(os.Open("testdata/" + name))(t)
	defer file.Close()

	decoder := yaml.NewDecoder(file)
	decoder.KnownFields(true)
	if err := decoder.Decode(&value); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return value
}

func (s *server) run(t *testing.T, steps []step) {
	for _, step := range steps {
		method := "POST"
		if step.Get != "" {
			method = "GET"
		}

		data := s.call(t, method, step.Post+step.Get, step.Body)
		for name, field := range step.Save {
			s.variables[name] = data[field].(string)
		}
	}
}

// paths returns the paths that update the object.
func (o *object) paths() []string { return append([]string{o.Path}, sortedKeys(o.Routes)...) }

// fixedList returns the key of Fixed that has the field, or "".
func (o *object) fixedList(name string) string {
	for list := range o.Fixed {
		if isListed(list, name) {
			return list
		}
	}
	return ""
}

func (s *server) create(t *testing.T, o *object, body fields) {
	s.created++
	s.variables["NAME"] = fmt.Sprint("copy", s.created)
	s.run(t, o.Before)

	data := s.call(t, "POST", cmp.Or(o.Create, o.Path), body)
	if id, ok := cmp.Or(data["id"], data["method_id"]).(string); ok {
		s.variables["ID"] = id
	}
	s.run(t, o.After)
}

// remove ignores errors, because many configurations cannot be deleted. The next create overwrites those.
func (s *server) remove(t *testing.T, o *object) {
	if !o.Keep {
		_, _ = s.send(t.Context(), "DELETE", cmp.Or(o.Delete, o.Path), nil)
	}
}

// observe returns all of the object's fields, including the write-only ones.
func (s *server) observe(t *testing.T, o *object) fields {
	state := fields{}
	wrapper := s.expand(o.Unwrap) + "."
	for _, path := range append([]string{o.Path}, o.Reads...) {
		for key, value := range flatten(s.call(t, "GET", path, nil)) {
			state[strings.TrimPrefix(key, wrapper)] = value
		}
	}

	if o.Record != "" {
		record := s.storedRecord(t, o.Record)
		for name, key := range o.Stored {
			state[name] = lookup(record, key)
		}
	}
	return state
}
