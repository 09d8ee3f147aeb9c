package templatelimit

import "reflect"

const (
	maxNodes   = 1 << 20 // measuring stops here, so that it is quick for any value
	nodeBytes  = 32
	floatBytes = 320 // of 1e308, printed with %f
)

// Size measures a value that consists of strings, numbers, lists and maps.
type Size struct {
	Bytes int // of all strings
	// Nodes counts each value once, and once more for each list or map around it. Indented output grows that way, and
	// a limit on Nodes also limits the depth.
	Nodes int
}

func SizeOf(value any) Size {
	var size Size
	size.add(reflect.ValueOf(value), 0)
	return size
}

// Memory is roughly how many bytes the value takes.
func (s Size) Memory() int { return s.Bytes + s.Nodes*nodeBytes }

func (s *Size) add(v reflect.Value, depth int) {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	s.Nodes += 1 + depth

	switch v.Kind() {
	case reflect.String:
		s.Bytes += v.Len()
	case reflect.Float64, reflect.Complex128:
		s.Bytes += floatBytes
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			s.Bytes += v.Len()
			return
		}
		if list, ok := valueAs[[]string](v); ok {
			s.addStrings(list, depth+1)
			return
		}
		for i := 0; i < v.Len() && s.Nodes <= maxNodes; i++ {
			s.add(v.Index(i), depth+1)
		}
	case reflect.Map:
		if m, ok := valueAs[map[string]any](v); ok {
			s.addEntries(m, depth+1)
			return
		}
		for entry := v.MapRange(); entry.Next() && s.Nodes <= maxNodes; {
			s.add(entry.Key(), depth+1)
			s.add(entry.Value(), depth+1)
		}
	case reflect.Struct:
		for _, field := range v.Fields() {
			s.add(field, depth+1)
		}
	}
}

// valueAs lets add walk the common collections without reflection, which would cost more than most template functions.
func valueAs[T any](v reflect.Value) (value T, ok bool) {
	if !v.CanInterface() {
		return value, false
	}
	return reflect.TypeAssert[T](v)
}

func (s *Size) addStrings(list []string, depth int) {
	for i := 0; i < len(list) && s.Nodes <= maxNodes; i++ {
		s.Nodes += 1 + depth
		s.Bytes += len(list[i])
	}
}

func (s *Size) addEntries(m map[string]any, depth int) {
	for key, value := range m {
		if s.Nodes > maxNodes {
			return
		}
		s.Nodes += 1 + depth
		s.Bytes += len(key)
		s.add(reflect.ValueOf(value), depth)
	}
}
