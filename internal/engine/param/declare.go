package param

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// declaration holds the parsed tags of a struct.
type declaration struct {
	structType reflect.Type
	parameters []*parameter
}

// declarations caches declarations by reflect.Type, because every login decodes its input and reflection is slow.
// It can be global because a type's tags never change.
var declarations sync.Map

// mustDeclaration panics on an invalid tag. That is a programming error, which the first call to Routes exposes.
func mustDeclaration[T any]() *declaration {
	t := reflect.TypeFor[T]()
	if d, ok := declarations.Load(t); ok {
		return d.(*declaration)
	}

	d, err := parseDeclaration(t)
	if err != nil {
		panic(err)
	}
	declarations.Store(t, d)
	return d
}

func parseDeclaration(t reflect.Type) (*declaration, error) {
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("param: %v is not a struct", t)
	}

	d := &declaration{structType: t}
	if err := d.read(t, nil); err != nil {
		return nil, err
	}

	names := map[string]bool{}
	for _, p := range d.parameters {
		for _, name := range []string{p.Name, p.old} {
			if name != "" && names[name] {
				return nil, fmt.Errorf("param: %v has two parameters called %q", t, name)
			}
			names[name] = true
		}
	}
	return d, nil
}

// read adds the parameters of t, the struct at field path index.
func (d *declaration) read(t reflect.Type, index []int) error {
	var oldNames []int
	for i := range t.NumField() {
		if t.Field(i).Type == reflect.TypeFor[OldNames]() {
			oldNames = append(slices.Clone(index), i)
		}
	}

	for i := range t.NumField() {
		f := t.Field(i)
		isPrivate := !f.IsExported() && !f.Anonymous
		if f.Tag.Get("param") == "-" || f.Type == reflect.TypeFor[OldNames]() || isPrivate {
			continue
		}

		fieldIndex := append(slices.Clone(index), i)
		if err := d.readField(f, fieldIndex, oldNames); err != nil {
			if index == nil { // t is the outermost struct
				return fmt.Errorf("param: %v.%s: %w", t, f.Name, err)
			}
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return nil
}

// readField adds the parameter that f declares, or those of its nested struct.
func (d *declaration) readField(f reflect.StructField, fieldIndex, oldNames []int) error {
	if f.Type.Kind() == reflect.Struct && !isValue(f.Type) {
		return d.readInner(f, fieldIndex)
	}

	p, err := newParameter(f)
	if err != nil {
		return err
	}
	p.index = fieldIndex
	p.oldNames = oldNames
	d.parameters = append(d.parameters, p)
	return nil
}

// readInner adds the parameters of a nested struct. Its "old" tag limits which former names are accepted.
func (d *declaration) readInner(f reflect.StructField, fieldIndex []int) error {
	before := len(d.parameters)
	if err := d.read(f.Type, fieldIndex); err != nil {
		return err
	}
	added := d.parameters[before:]
	if len(added) == 0 {
		return fmt.Errorf("%v has no parameters: use param:\"-\" to omit it", f.Type)
	}

	list, limited := f.Tag.Lookup("old")
	if !limited {
		return nil
	}

	unmatched := strings.Split(list, ",")
	for _, p := range added {
		i := slices.Index(unmatched, p.old)
		p.takesOld = i >= 0
		if p.takesOld {
			unmatched = slices.Delete(unmatched, i, i+1)
		}
	}
	if len(unmatched) > 0 && list != "-" { // "-" accepts no former name
		return fmt.Errorf("%v has no parameter with the former name %q", f.Type, unmatched)
	}
	return nil
}

func isValue(t reflect.Type) bool { return reflect.PointerTo(t).Implements(reflect.TypeFor[Value]()) }

func newParameter(f reflect.StructField) (*parameter, error) {
	jsonName, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	options := strings.Split(f.Tag.Get("param"), ",")
	name := options[0]
	if name == "" {
		name = strings.TrimPrefix(jsonName, "-") // json:"-" gives no name
	}
	if name == "" {
		return nil, fmt.Errorf("it has no name: add a json or param tag")
	}

	old := f.Tag.Get("old")
	p := &parameter{tag: f.Tag, options: options[1:], old: old, takesOld: old != ""}
	p.Field = engine.Field{
		Name:     name,
		Help:     f.Tag.Get("help"),
		Required: p.hasOption("required"),
		Of:       f.Tag.Get("of"),
		Zero:     f.Tag.Get("zero"),
	}
	if err := p.setType(f.Type); err != nil {
		return nil, err
	}
	isString := p.Type == engine.String || p.Type == engine.Name
	if enum := f.Tag.Get("enum"); enum != "" && isString {
		p.Enum = strings.Split(enum, ",")
	}

	text, hasDefault := f.Tag.Lookup("default")
	if !hasDefault {
		return p, nil
	}

	// Parse the default as a query parameter, and check that the field accepts it.
	d, _, err := engine.Decode([]engine.Field{p.Field}, nil, map[string][]string{name: {text}}, nil)
	if err != nil {
		return nil, fmt.Errorf("invalid default: %w", err)
	}

	p.Default = givenValue(d, p.Type, name)
	if err := p.setField(reflect.New(f.Type).Elem(), p.Default); err != nil {
		return nil, fmt.Errorf("invalid default: %w", err)
	}
	return p, nil
}

// setType derives the API type, and rejects options that do not apply to it.
func (p *parameter) setType(t reflect.Type) error {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	raw := t == reflect.TypeFor[json.RawMessage]()
	takesJSON := raw || isValue(t)
	allowed := map[string]bool{
		"required":  true,
		"readonly":  true,
		"writeonly": true,
		"omitempty": true,
		"object":    takesJSON,
		"any":       takesJSON,
	}

	// Specific types come before the kinds that they share: a time.Duration is also an int64.
	switch k := t.Kind(); {
	case takesJSON && p.hasOption("object"):
		p.Type = engine.Object
	case takesJSON && p.hasOption("any"), raw:
		p.Type = engine.Any
	case t == reflect.TypeFor[time.Duration]():
		p.Type = engine.Duration
	case k == reflect.Int64 && p.hasOption("seconds") && !isValue(t):
		p.Type = engine.Duration
		allowed["seconds"] = true
	case isValue(t), k == reflect.String:
		allowed["lower"] = true
		allowed["trim"] = k == reflect.String && !isValue(t)
		if p.hasOption("lower") {
			p.Type = engine.Name
		}
	case k == reflect.Bool:
		p.Type = engine.Bool
	case k == reflect.Int, k == reflect.Int64:
		p.Type = engine.Int
	case t.ConvertibleTo(reflect.TypeFor[[]string]()):
		p.Type = engine.StringList
	case t.ConvertibleTo(reflect.TypeFor[map[string]string]()):
		p.Type = engine.StringMap
	default:
		return fmt.Errorf("the type %v is not supported for parameters", t)
	}

	for _, option := range p.options {
		if !allowed[option] {
			return fmt.Errorf("the option %q does not apply to %v", option, t)
		}
	}
	return nil
}

// responseType returns a struct type that describes the output of Show.
func (d *declaration) responseType() reflect.Type {
	var fields []reflect.StructField
	add := func(name string, t reflect.Type, tag string) {
		fields = append(fields, reflect.StructField{
			Name: "F" + strconv.Itoa(len(fields)),
			Type: t,
			Tag:  reflect.StructTag(fmt.Sprintf("json:%q %s", name, tag)),
		})
	}

	for _, p := range d.parameters {
		if p.hasOption("writeonly") {
			continue
		}

		shownType := d.structType.FieldByIndex(p.index).Type
		if isValue(shownType) {
			zero := reflect.New(shownType).Interface().(Value)
			shownType = reflect.TypeOf(zero.Shown())
		} else if shownType == reflect.TypeFor[time.Duration]() {
			shownType = reflect.TypeFor[int64]()
		}
		name := p.Name
		if p.hasOption("omitempty") {
			name += ",omitempty"
		}

		add(name, shownType, fmt.Sprintf("help:%q enum:%q api:%q", p.tag.Get("answer"), p.tag.Get("enum"), p.tag.Get("api")))
		if p.tracksOldName() {
			add(p.old+",omitempty", shownType, "")
		}
	}
	return reflect.StructOf(fields)
}
