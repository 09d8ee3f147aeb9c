package engine

// Memo keeps, over the attempts at one request, what Once was asked for. The
// zero Memo keeps nothing yet.
type Memo struct {
	kept  map[string]any
	acted bool
}

// Acted reports whether Act has run.
func (m *Memo) Acted() bool { return m.acted }

// Once is what make made at the first attempt at the request: what is costly to
// make, such as an RSA key, is not made again where others wrote first. name tells
// it from whatever else the handler asks for.
func Once[T any](r *Request, name string, make func() (T, error)) (T, error) {
	if r.Memo != nil {
		if v, ok := r.Memo.kept[name].(T); ok {
			return v, nil
		}
	}
	v, err := make()
	if err != nil || r.Memo == nil {
		return v, err
	}
	if r.Memo.kept == nil {
		r.Memo.kept = map[string]any{}
	}
	r.Memo.kept[name] = v
	return v, nil
}

// Act runs act at the first attempt at the request, and returns the same result and error to later attempts.
// The request is then never passed to another node. It is for a call to a plugin from a handler that can be repeated.
func Act[T any](r *Request, name string, act func() (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	o, _ := Once(r, name, func() (o outcome, _ error) {
		if r.Memo != nil {
			r.Memo.acted = true
		}
		o.value, o.err = act()
		return o, nil
	})
	return o.value, o.err
}
