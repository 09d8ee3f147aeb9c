package param

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

type parameter struct {
	engine.Field
	index    []int // of the struct's field
	tag      reflect.StructTag
	options  []string
	old      string // its former name, or ""
	takesOld bool   // whether the former name is accepted
	oldNames []int  // index of the struct's OldNames field, or nil
}

func (p *parameter) hasOption(option string) bool { return slices.Contains(p.options, option) }

// tracksOldName reports whether p has a former name whose use its struct records in OldNames.
func (p *parameter) tracksOldName() bool { return p.oldNames != nil && p.old != "" }

// givenValue returns a parameter's value as the Go type for t.
func givenValue(d engine.Data, t engine.Type, name string) any {
	switch t {
	case engine.Int:
		return d.Int(name)
	case engine.Bool:
		return d.Bool(name)
	case engine.Duration:
		return d.Duration(name)
	case engine.StringList:
		return d.Strings(name)
	case engine.StringMap:
		return d.Map(name)
	case engine.Object, engine.Any:
		return d.Raw(name)
	}
	return d.String(name)
}

func asValue(v reflect.Value) (Value, bool) {
	custom, isCustom := v.Addr().Interface().(Value)
	return custom, isCustom
}

// setField sets the field to value. It never writes through the old pointer, slice or map, which may be shared.
func (p *parameter) setField(to reflect.Value, value any) error {
	if to.Kind() == reflect.Pointer {
		to.Set(reflect.New(to.Type().Elem()))
		to = to.Elem()
	}

	if custom, isCustom := asValue(to); isCustom {
		err := custom.Take(value)
		if err == nil {
			return nil
		}
		if _, ok := errors.AsType[*engine.Error](err); ok {
			return err
		}
		return engine.Invalidf("%s: %v", p.Name, err)
	}

	switch v := value.(type) {
	case string:
		if p.hasOption("trim") {
			value = strings.TrimSpace(v)
		}
	case time.Duration:
		if p.hasOption("seconds") {
			value = int64(v / time.Second)
		}
	}
	to.Set(reflect.ValueOf(value).Convert(to.Type()))
	return nil
}

// formatField converts a field to its API form.
func (p *parameter) formatField(v reflect.Value) any {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return nil
		}
		v = v.Elem()
	}

	if custom, isCustom := asValue(v); isCustom {
		return custom.Shown()
	}
	switch value := v.Interface().(type) {
	case time.Duration:
		return int64(value / time.Second)
	case json.RawMessage:
		return value
	}

	if isSliceOrMap(v) && v.IsNil() && p.tag.Get("api") != "null" {
		if v.Kind() == reflect.Slice {
			return reflect.MakeSlice(v.Type(), 0, 0).Interface()
		}
		return reflect.MakeMap(v.Type()).Interface()
	}
	return v.Interface()
}

func isEmpty(v reflect.Value) bool {
	if isSliceOrMap(v) {
		return v.Len() == 0
	}
	return v.IsZero()
}

func isSliceOrMap(v reflect.Value) bool { return v.Kind() == reflect.Slice || v.Kind() == reflect.Map }
