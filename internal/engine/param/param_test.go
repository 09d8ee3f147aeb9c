package param_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/engine/schema"
)

// login is what roles share.
type login struct {
	Policies []string       `json:"policies" param:"token_policies" old:"policies" help:"Policies of the token."`
	TTL      int64          `json:"ttl" param:"token_ttl,seconds" old:"ttl" help:"Time that it lives." answer:"Seconds."`
	Uses     int64          `json:"uses" param:"token_uses"`
	Old      param.OldNames `json:"old,omitempty"`
}

// hex is a number that the API has as text.
type hex int64

func (h *hex) Take(given any) error {
	n, err := strconv.ParseInt(given.(string), 16, 64)
	if err != nil {
		return errors.New("a hexadecimal number is needed")
	}
	*h = hex(n)
	return nil
}

func (h *hex) Shown() any { return strconv.FormatInt(int64(*h), 16) }

type network struct {
	CIDRs []string `json:"cidrs" param:"bound_cidrs" old:"cidr_list"`
}

type role struct {
	UID string `json:"uid" param:"-"`
	network
	Bind     bool              `json:"bind" default:"true" help:"Whether a secret is needed."`
	Kind     string            `json:"kind" param:",lower,trim" default:"a" enum:"a,b"`
	Password string            `json:"password" param:",writeonly"`
	Version  int64             `json:"version" param:",readonly"`
	Note     string            `json:"note,omitempty" param:",omitempty"`
	Mask     hex               `json:"mask"`
	Meta     map[string]string `json:"meta"`
	Claims   map[string]string `json:"claims" api:"null"`
	Login    login             `json:"login" old:"ttl"`
	compiled int
}

func give(t testing.TB, fields []engine.Field, body string) engine.Data {
	t.Helper()
	d, _, err := engine.Decode(fields, []byte(body), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func update(t *testing.T, r *role, body string) {
	t.Helper()
	if err := param.Update(give(t, param.Fields[role](), body), r); err != nil {
		t.Fatal(err)
	}
}

func text(t testing.TB, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestFields(t *testing.T) {
	want := []engine.Field{
		{Name: "bound_cidrs", Type: engine.StringList},
		{Name: "bind", Type: engine.Bool, Default: true, Help: "Whether a secret is needed."},
		{Name: "kind", Type: engine.Name, Default: "a", Enum: []string{"a", "b"}},
		{Name: "password"},
		{Name: "note"},
		{Name: "mask"},
		{Name: "meta", Type: engine.StringMap},
		{Name: "claims", Type: engine.StringMap},
		{Name: "token_policies", Type: engine.StringList, Help: "Policies of the token."},
		{Name: "token_ttl", Type: engine.Duration, Help: "Time that it lives."},
		{Name: "token_uses", Type: engine.Int},
		{Name: "cidr_list", Type: engine.StringList, Help: "Old name of bound_cidrs.", Of: "bound_cidrs"},
		{Name: "ttl", Type: engine.Duration, Help: "Old name of token_ttl.", Of: "token_ttl"},
	}
	got := param.Fields[role]()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	got[0].Name = "changed"
	if param.Fields[role]()[0].Name != "bound_cidrs" {
		t.Error("callers share the fields")
	}
}

func TestUpdateAndShow(t *testing.T) {
	r := param.New[role]()
	r.compiled = 1
	if !r.Bind {
		t.Error("New does not know the default")
	}
	const empty = `{"bind":true,"bound_cidrs":[],"claims":null,"kind":"a","mask":"0","meta":{},"token_policies":[],"token_ttl":0,"token_uses":0,"version":0}`
	if got := text(t, param.Show(r)); got != empty {
		t.Errorf("an empty one is shown as %s", got)
	}
	update(t, r, `{"bind":"false","kind":" B ","password":"p","version":7,"mask":"ff","meta":"k=v","ttl":"1h","token_policies":"a,b","policies":"c","cidr_list":["::1"],"uid":"u"}`)
	const want = `{"bind":false,"bound_cidrs":["::1"],"claims":null,"kind":"b","mask":"ff","meta":{"k":"v"},"token_policies":["a","b"],"token_ttl":3600,"token_uses":0,"ttl":3600,"version":0}`
	if got := text(t, param.Show(r)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	const stored = `{"uid":"","cidrs":["::1"],"bind":false,"kind":"b","password":"p","version":0,"mask":255,"meta":{"k":"v"},"claims":null,` +
		`"login":{"policies":["a","b"],"ttl":3600,"uses":0,"old":["ttl"]}}`
	if got := text(t, r); got != stored {
		t.Errorf("stored %s\nwant   %s", got, stored)
	}
	// What is not named stays. A parameter's own name takes the place of the former one.
	before := r.Login.Old
	update(t, r, `{"token_ttl":60,"ttl":5,"note":"n"}`)
	if got := param.Show(r); got["ttl"] != nil || got["token_ttl"] != int64(60) || got["kind"] != "b" || got["note"] != "n" {
		t.Errorf("got %v", got)
	}
	if !slices.Equal(before, []string{"ttl"}) {
		t.Error("an update changes what the old value shares")
	}
	err := param.Update(give(t, param.Fields[role](), `{"mask":"xyz"}`), r)
	if e, ok := errors.AsType[*engine.Error](err); !ok || e.Kind != engine.Invalid || e.Text != "mask: a hexadecimal number is needed" {
		t.Errorf("got %v", err)
	}
}

// An input that is only decoded tells what was given from what was not.
func TestDecode(t *testing.T) {
	type page struct {
		After string `param:"after"`
		Limit int    `param:"limit" default:"100"`
	}
	type input struct {
		page
		Name     string            `param:"name,lower,required"`
		Interval *time.Duration    `param:"interval" answer:"Seconds."`
		Enabled  *bool             `param:"enabled"`
		Tags     *[]string         `param:"tags"`
		Options  map[string]string `param:"options"`
		Config   json.RawMessage   `param:"config,object"`
		Any      json.RawMessage   `param:"any"`
		Wait     time.Duration     `param:"wait" default:"30s"`
		Kinds    []string          `param:"kinds" default:"a,b"`
	}
	fields := param.Fields[input]()
	got, err := param.Decode[input](give(t, fields, `{"name":"N","enabled":false,"options":{"a":1},"config":{"x":[1]},"any":"text"}`))
	no := false
	want := &input{Limit: 100, Name: "n", Enabled: &no, Options: map[string]string{"a": "1"}, Config: json.RawMessage(`{"x":[1]}`),
		Any: json.RawMessage(`"text"`), Wait: 30 * time.Second, Kinds: []string{"a", "b"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v, %v\nwant %+v", got, err, want)
	}
	got, err = param.Decode[input](give(t, fields, `{"name":"n","interval":"1m","tags":"","limit":5,"after":"x","wait":"1s"}`))
	if err != nil || got.Interval == nil || *got.Interval != time.Minute || got.Tags == nil || got.Enabled != nil || got.page != (page{"x", 5}) || got.Wait != time.Second {
		t.Errorf("got %+v, %v", got, err)
	}
	if shown := param.Show(got); shown["interval"] != int64(60) || shown["enabled"] != nil || shown["wait"] != int64(1) {
		t.Errorf("shown %v", shown)
	}
	if _, _, err := engine.Decode(fields, nil, nil, nil); err == nil || !strings.Contains(err.Error(), "missing required field: name") {
		t.Errorf("got %v", err)
	}
}

// The document describes what Show makes, by the name of the type alone.
func TestAnswer(t *testing.T) {
	b := schema.NewBook()
	if got := text(t, b.Of(param.Answer[role]{})); got != `{"$ref":"#/components/schemas/Param_testRole"}` {
		t.Errorf("got %s", got)
	}
	const want = `{"Param_testRole":{"properties":{"bind":{"type":"boolean"},"bound_cidrs":{"items":{"type":"string"},"type":"array"},` +
		`"claims":{"additionalProperties":{"type":"string"},"nullable":true,"type":"object"},"kind":{"enum":["a","b"],"type":"string"},"mask":{"type":"string"},` +
		`"meta":{"additionalProperties":{"type":"string"},"type":"object"},"note":{"type":"string"},"policies":{"items":{"type":"string"},"type":"array"},` +
		`"token_policies":{"items":{"type":"string"},"type":"array"},"token_ttl":{"description":"Seconds.","type":"integer"},"token_uses":{"type":"integer"},` +
		`"ttl":{"type":"integer"},"version":{"type":"integer"}},` +
		`"required":["bind","bound_cidrs","claims","kind","mask","meta","token_policies","token_ttl","token_uses","version"],"type":"object"}}`
	if got := text(t, b.Schemas); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	r := param.New[role]()
	update(t, r, `{"note":"n","ttl":1}`)
	if err := b.Check(b.Of(param.Answer[role]{}), []byte(text(t, param.Show(r)))); err != nil {
		t.Error(err)
	}
}

func wrong[T any](t *testing.T, want string) {
	t.Helper()
	defer func() {
		if err, _ := recover().(error); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%T: got %v, want %q", *new(T), err, want)
		}
	}()
	param.Fields[T]()
}

// A wrong tag is found as soon as the routes are made, and names the field.
func TestWrongTags(t *testing.T) {
	type inner struct {
		Depth float64 `json:"depth"`
	}
	type outer struct{ Inner inner }
	type hidden struct {
		A int `json:"a" param:"-"`
	}
	wrong[outer](t, "param: param_test.outer.Inner: Depth: the type float64 is not supported for parameters")
	wrong[string](t, "string is not a struct")
	wrong[struct{ Name string }](t, ".Name: it has no name")
	wrong[struct {
		Name string `json:"-"`
	}](t, ".Name: it has no name")
	wrong[struct {
		A string `json:"a" param:",secnods"`
	}](t, `.A: the option "secnods" does not apply to string`)
	wrong[struct {
		A string `json:"a" param:",seconds"`
	}](t, `.A: the option "seconds" does not apply to string`)
	wrong[struct {
		A bool `json:"a" param:",lower"`
	}](t, `.A: the option "lower" does not apply to bool`)
	wrong[struct {
		A bool `json:"a" default:"maybe"`
	}](t, ".A: invalid default: ")
	wrong[struct {
		A hex `json:"a" default:"maybe"`
	}](t, ".A: invalid default: a: a hexadecimal")
	wrong[struct {
		A string `json:"a"`
		B string `json:"b" param:"a"`
	}](t, `two parameters called "a"`)
	wrong[struct {
		A string `json:"a" old:"b"`
		B string `json:"b"`
	}](t, `two parameters called "b"`)
	wrong[struct {
		Login login `old:"ttl,max_ttl"`
	}](t, `former name ["max_ttl"]`)
	wrong[struct {
		At time.Time `json:"at"`
	}](t, ".At: time.Time has no parameters")
	wrong[struct{ Hidden hidden }](t, ".Hidden: param_test.hidden has no parameters")
}
