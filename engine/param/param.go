// Package param owns the declaration of parameters: one Go struct says what a route takes, how it is stored and what is answered.
// It knows no resource, and it reads and writes no storage.
//
//	type role struct {
//		UID      string   `json:"uid" param:"-"`
//		Policies []string `json:"policies" param:"token_policies" old:"policies" help:"Policies of the token."`
//		TTL      int64    `json:"ttl" param:",seconds" help:"Time that the token lives."`
//		Renew    bool     `json:"renew" default:"true" help:"Whether it can be renewed."`
//	}
//
// The fields of structs inside the struct, embedded or not, stand among the others. These tags count:
//
//	param:"name,option…"  the API's name, where it differs from the json tag's, and the options below; "-": no parameter
//	help:"…"              engine.Field.Help
//	default:"…"           the value in New, and engine.Field.Default
//	old:"…"               a former name that is taken as well; on a struct, the former names of its parameters that are taken, or "-"
//	of:"…"                engine.Field.Of, for a former name that has a field of its own
//	zero:"…"              engine.Field.Zero
//	answer:"…"            the parameter's description in answers
//	enum, api             what they are to schema.Book.Of; enum is engine.Field.Enum too
//
// The options are:
//
//	lower      text in lower case (engine.Name)
//	trim       text without the spaces at its ends
//	seconds    an int64 holds the seconds of a duration
//	object     a json.RawMessage or a Value takes an object (engine.Object)
//	any        a Value takes any JSON (engine.Any), as a json.RawMessage does
//	required   engine.Field.Required
//	readonly   it is shown, and never taken
//	writeonly  it is taken, and never shown
//	omitempty  answers leave it out where it is empty
package param

import (
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/engine"
)

// Value is a type that is stored in another form than the API's.
type Value interface {
	// Take reads what the caller gave, in the Go form that engine.Data has for the parameter's type. It replaces the value as a whole:
	// the old one may be shared. An error that is no engine.Error gets the parameter's name.
	Take(given any) error
	// Shown is the value in the API's form. Its type is the same for all values.
	Shown() any
}

// OldNames is the type of a field that remembers which parameters of its struct were last set by their former names. Answers show
// these under both names.
type OldNames []string

// Fields are the fields of a route that takes the parameters of T. Former names come last.
func Fields[T any]() []engine.Field {
	var fields, old []engine.Field
	for _, p := range declared[T]().parameters {
		if p.is("readonly") {
			continue
		}
		fields = append(fields, p.Field)
		if p.takesOld {
			old = append(old, engine.Field{Name: p.old, Type: p.Type, Help: "Old name of " + p.Name + ".", Of: p.Name})
		}
	}
	return append(fields, old...)
}

// New is a T with the defaults of its parameters.
func New[T any]() *T {
	v := new(T)
	for _, p := range declared[T]().parameters {
		if p.Default == nil {
			continue
		}
		if err := p.take(reflect.ValueOf(v).Elem().FieldByIndex(p.index), p.Default); err != nil {
			panic(err) // declare has tried it
		}
	}
	return v
}

// Update takes over what the caller gave, and leaves the rest of v as it is. A parameter's own name counts before its former one.
func Update[T any](d engine.Data, v *T) error {
	to := reflect.ValueOf(v).Elem()
	for _, p := range declared[T]().parameters {
		name := p.Name
		if !d.Has(name) && p.takesOld {
			name = p.old
		}
		if p.is("readonly") || !d.Has(name) {
			continue
		}
		if err := p.take(to.FieldByIndex(p.index), given(d, p.Type, name)); err != nil {
			return err
		}
		if p.oldNames != nil && p.old != "" {
			names := to.FieldByIndex(p.oldNames).Addr().Interface().(*OldNames)
			*names = slices.DeleteFunc(slices.Clone(*names), func(s string) bool { return s == p.old })
			if name == p.old {
				*names = append(*names, name)
			}
		}
	}
	return nil
}

// Decode is a request's input as a T: the defaults, and what the caller gave. A pointer is nil where nothing was given.
func Decode[T any](d engine.Data) (*T, error) {
	v := New[T]()
	return v, Update(d, v)
}

// Show is the answer that has the parameters of v. Lists and maps without members are shown as such, not as null.
func Show[T any](v *T) map[string]any {
	data, from := map[string]any{}, reflect.ValueOf(v).Elem()
	for _, p := range declared[T]().parameters {
		f := from.FieldByIndex(p.index)
		if p.is("writeonly") || p.is("omitempty") && empty(f) {
			continue
		}
		data[p.Name] = p.show(f)
		if p.oldNames != nil && p.old != "" && slices.Contains(from.FieldByIndex(p.oldNames).Interface().(OldNames), p.old) {
			data[p.old] = data[p.Name]
		}
	}
	return data
}

// Answer describes, in engine.Answers, what Show makes of a T. The OpenAPI document calls it by T's name.
type Answer[T any] struct{}

// Like implements schema.Like.
func (Answer[T]) Like() (named, form reflect.Type) {
	return reflect.TypeFor[T](), declared[T]().answer()
}
