// Package param declares parameters with struct tags. One struct defines what a route accepts, stores and returns.
// The package knows no specific resource, and never accesses storage.
//
//	type role struct {
//		UID      string   `json:"uid" param:"-"`
//		Policies []string `json:"policies" param:"token_policies" old:"policies" help:"Policies of the token."`
//		TTL      int64    `json:"ttl" param:",seconds" help:"Lifetime of the token."`
//		Renew    bool     `json:"renew" default:"true" help:"Whether it can be renewed."`
//	}
//
// Nested structs, embedded or not, are flattened. The tags are:
//
//	param:"name,option…"  the API name, if it differs from the json name, and the options below; "-" skips the field
//	help:"…"              engine.Field.Help
//	default:"…"           the value in New, and engine.Field.Default
//	old:"…"               a former name that is still accepted; on a struct, the list of accepted former names, or "-"
//	of:"…"                engine.Field.Of, for a former name that has a field of its own
//	zero:"…"              engine.Field.Zero
//	answer:"…"            the description in responses
//	enum, api             as for schema.Book.Of; enum also sets engine.Field.Enum
//
// The options are:
//
//	lower      lowercase the string (engine.Name)
//	trim       trim surrounding whitespace
//	seconds    store a duration as int64 seconds
//	object     a json.RawMessage or a Value accepts an object (engine.Object)
//	any        a Value accepts any JSON (engine.Any), like a json.RawMessage
//	required   engine.Field.Required
//	readonly   returned, but never accepted
//	writeonly  accepted, but never returned
//	omitempty  omitted from responses if empty
package param

import (
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
)

// Value is a type whose stored form differs from its API form.
type Value interface {
	// Take parses the input, which has the Go type that engine.Data uses for the parameter. It must replace the whole value,
	// because the old one may be shared. Errors other than engine.Error are prefixed with the parameter's name.
	Take(given any) error
	// Shown returns the API form, which must always have the same type.
	Shown() any
}

// OldNames records which parameters of its struct were last set by their former names. Responses show those under both names.
type OldNames []string

// Fields returns the route fields for the parameters of T. Former names come last.
func Fields[T any]() []engine.Field {
	var fields, old []engine.Field
	for _, p := range mustDeclaration[T]().parameters {
		if p.hasOption("readonly") {
			continue
		}
		fields = append(fields, p.Field)
		if p.takesOld {
			old = append(old, engine.Field{Name: p.old, Type: p.Type, Help: "Old name of " + p.Name + ".", Of: p.Name})
		}
	}
	return append(fields, old...)
}

// New returns a T with its defaults set.
func New[T any]() *T {
	v := new(T)
	for _, p := range mustDeclaration[T]().parameters {
		if p.Default == nil {
			continue
		}
		if err := p.setField(reflect.ValueOf(v).Elem().FieldByIndex(p.index), p.Default); err != nil {
			panic(err) // newParameter has validated the default
		}
	}
	return v
}

// Update sets the parameters present in d, and keeps the rest of v. A current name takes precedence over a former one.
func Update[T any](d engine.Data, v *T) error {
	to := reflect.ValueOf(v).Elem()
	for _, p := range mustDeclaration[T]().parameters {
		name := p.Name
		if !d.Has(name) && p.takesOld {
			name = p.old
		}
		if p.hasOption("readonly") || !d.Has(name) {
			continue
		}

		if err := p.setField(to.FieldByIndex(p.index), givenValue(d, p.Type, name)); err != nil {
			return err
		}

		if p.tracksOldName() {
			names := to.FieldByIndex(p.oldNames).Addr().Interface().(*OldNames)
			*names = slices.DeleteFunc(slices.Clone(*names), func(s string) bool { return s == p.old })
			if name == p.old {
				*names = append(*names, name)
			}
		}
	}
	return nil
}

// Decode returns the defaults of T, updated from d. A pointer without a default stays nil if its parameter is absent.
func Decode[T any](d engine.Data) (*T, error) {
	v := New[T]()
	return v, Update(d, v)
}

// Show returns v as response data. Nil lists and maps are shown as empty, unless tagged api:"null".
func Show[T any](v *T) map[string]any {
	data := map[string]any{}
	from := reflect.ValueOf(v).Elem()
	for _, p := range mustDeclaration[T]().parameters {
		f := from.FieldByIndex(p.index)
		if p.hasOption("writeonly") {
			continue
		}
		if p.hasOption("omitempty") && isEmpty(f) {
			continue
		}

		data[p.Name] = p.formatField(f)
		if p.tracksOldName() {
			usedOldNames := from.FieldByIndex(p.oldNames).Interface().(OldNames)
			if slices.Contains(usedOldNames, p.old) {
				data[p.old] = data[p.Name]
			}
		}
	}
	return data
}

// Answer describes the output of Show in engine.Answers. The OpenAPI document names it after T.
type Answer[T any] struct{}

// Like implements schema.Like.
func (Answer[T]) Like() (named, form reflect.Type) {
	return reflect.TypeFor[T](), mustDeclaration[T]().responseType()
}
