package server

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/race"
)

const answersFile = "../../ui/answers.json"

var update = flag.Bool("update", false, "write ui/answers.json")

// idle is the node of a Session that is only asked what it can do.
type idle struct {
	sys.Members
	snapshot.Source
	sys.Keyring
}

func (idle) Seal(context.Context) error           { return nil }
func (idle) StepDown(context.Context) error       { return nil }
func (idle) TendKey(context.Context) (int, error) { return 0, nil }

// session is one of a server of config with every engine; ask asks it as root.
func session(t *testing.T, config *Config) (ask func(op engine.Operation, path, body string) *gateway.Response) {
	t.Helper()
	store := barrier.New(storage.NewMem())
	if _, err := store.Initialize(secret.NewKey()); err != nil {
		t.Fatal(err)
	}
	if err := active.WriteInitialState(t.Context(), store); err != nil {
		t.Fatal(err)
	}
	root, err := active.IssueRoot(t.Context(), store, "")
	if err != nil {
		t.Fatal(err)
	}
	s, err := active.Open(t.Context(), active.Config{Store: store, Types: builtin(), Node: idle{}, Logger: hclog.NewNullLogger(),
		Limits: mount.Limits{Default: time.Hour, Max: time.Hour}, Inspect: sys.Inspect{Config: config.Sanitized()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return func(op engine.Operation, path, body string) *gateway.Response {
		t.Helper()
		resp, err := s.Serve(t.Context(), &gateway.Request{ID: "id", Operation: op, Path: path, Token: string(root), Body: []byte(body)})
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		return resp
	}
}

// whole is the OpenAPI document of a server on which every engine and method is mounted under its own name, KV in both versions.
func whole(t *testing.T) []byte {
	t.Helper()
	ask := session(t, &Config{})
	ask(engine.Update, "sys/mounts/kv-v2", `{"type":"kv-v2"}`)
	for key, kind := range builtin() {
		name := mount.TypeName(key)
		at := map[bool]string{true: "sys/auth/", false: "sys/mounts/"}[kind.Auth]
		ask(engine.Update, at+name, fmt.Sprintf(`{"type":%q}`, name))
	}
	return ask(engine.Read, "sys/internal/specs/openapi", "").Raw.Body
}

// reads is, as a schema, what a GET answers in JSON, by its path. Of a path that lists as well, what it answers when it does not.
func reads(t *testing.T, paths map[string]any) map[string]any {
	t.Helper()
	properties := map[string]any{}
	for path, item := range paths {
		got, _ := item.(map[string]any)["get"].(map[string]any)
		responses, _ := got["responses"].(map[string]any)
		ok, _ := responses["200"].(map[string]any)
		media, _ := ok["content"].(map[string]any)
		json, is := media["application/json"].(map[string]any)
		if !is {
			continue
		}
		answer := json["schema"].(map[string]any)
		if several, is := answer["anyOf"].([]any); is {
			answer = several[0].(map[string]any)
		}
		name := strings.Trim(path, "/")
		if properties[name] != nil {
			t.Fatalf("%s is two paths, with a slash at its end and without", name)
		}
		properties[name] = answer
	}
	return map[string]any{"type": "object", "properties": properties, "required": slices.Sorted(maps.Keys(properties))}
}

// writes is, as a schema, what a POST takes and what it answers in JSON (null: nothing), by its path.
func writes(paths, schemas map[string]any) map[string]any {
	properties := map[string]any{}
	for path, item := range paths {
		post, is := item.(map[string]any)["post"].(map[string]any)
		if !is {
			continue
		}
		responses := post["responses"].(map[string]any)
		var answers []any
		for _, status := range []string{"200", "202", "204"} {
			response, is := responses[status].(map[string]any)
			if !is {
				continue
			}
			content, _ := response["content"].(map[string]any)
			media, isJSON := content["application/json"].(map[string]any)
			switch {
			case isJSON:
				answers = append(answers, media["schema"])
			case status == "204":
				answers = append(answers, map[string]any{"type": "null"})
			}
		}
		if len(answers) == 0 { // a file, or never anything
			continue
		}
		takes := map[string]any{"type": "object"}
		if body, is := post["requestBody"].(map[string]any); is {
			ref := body["content"].(map[string]any)["application/json"].(map[string]any)["schema"].(map[string]any)["$ref"].(string)
			takes = taken(schemas[strings.TrimPrefix(ref, "#/components/schemas/")].(map[string]any))
		}
		properties[strings.Trim(path, "/")] = object(map[string]any{"takes": takes, "answers": map[string]any{"anyOf": answers}}, "takes", "answers")
	}
	return object(properties, slices.Sorted(maps.Keys(properties))...)
}

func object(properties map[string]any, required ...string) map[string]any {
	return map[string]any{"type": "object", "properties": properties, "required": required}
}

// taken is the schema of a request for types that are made of it: they hold no help and no defaults, which a form has from the
// server, and an object may have any members.
func taken(request map[string]any) map[string]any {
	properties := map[string]any{}
	for name, property := range request["properties"].(map[string]any) {
		p := maps.Clone(property.(map[string]any))
		delete(p, "description")
		delete(p, "default")
		delete(p, "format")
		if p["type"] == "object" {
			p["additionalProperties"] = map[string]any{}
		}
		properties[name] = p
	}
	out := object(properties)
	delete(out, "required")
	if required, is := request["required"]; is {
		out["required"] = required
	}
	return out
}

// answers is the document with what GET and POST of each path take and answer as the schemas Reads and Writes, and nothing else
// of paths and requests: the types stay short.
func answers(t *testing.T, document []byte) []byte {
	t.Helper()
	var doc map[string]any
	if err := json.Unmarshal(document, &doc); err != nil {
		t.Fatal(err)
	}
	components := doc["components"].(map[string]any)
	schemas := components["schemas"].(map[string]any)
	paths := doc["paths"].(map[string]any)
	schemas["Reads"], schemas["Writes"] = reads(t, paths), writes(paths, schemas)
	doc["paths"] = map[string]any{}
	delete(components, "responses")
	maps.DeleteFunc(schemas, func(name string, _ any) bool { return strings.HasSuffix(name, "Request") })
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetIndent("", " ")
	if err := e.Encode(doc); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// ui/answers.json, of which the web UI's types are made, is what the server says of its answers.
// With -update it is written anew; make ui-types makes the types, too.
func TestTypesOfTheUIAreCurrent(t *testing.T) {
	got := answers(t, whole(t))
	if *update {
		if err := os.WriteFile(answersFile, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := os.ReadFile(answersFile)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Equal(got, kept) {
		return
	}
	have, want := strings.Split(string(kept), "\n"), strings.Split(string(got), "\n")
	for i := range min(len(have), len(want)) {
		if have[i] != want[i] {
			t.Errorf("line %d is %s; the server says %s", i+1, have[i], want[i])
			break
		}
	}
	t.Error("ui/answers.json is not what the server says of its answers: run make ui-types, and commit what it writes")
}

// The document is one that other tools can read.
func TestOpenAPIDocumentIsValid(t *testing.T) {
	race.SkipSlow(t)
	doc, err := openapi3.NewLoader().LoadFromData(whole(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Error(err)
	}
}

// Every route of the server says what it answers, so that a client's types can be made of that: a new one too.
func TestEveryRouteSaysWhatItAnswers(t *testing.T) {
	types := builtin()
	maps.Copy(types, (&sys.Config{}).Types())
	for _, name := range slices.Sorted(maps.Keys(types)) {
		for _, options := range []map[string]string{{"version": "1"}, {"version": "2"}} {
			if name != "kv" && options["version"] == "2" {
				continue
			}
			e, err := types[name].Factory(engine.Env{Mount: engine.Mount{Path: name + "/", Type: name, Options: options}, Logger: hclog.NewNullLogger()})
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range e.Routes() {
				for _, op := range []engine.Operation{engine.Read, engine.List, engine.Scan, engine.Update, engine.Patch, engine.Delete} {
					_, said := r.Answer(op)
					switch served := r.Handler(op) != nil; {
					case said && !served:
						t.Errorf("%s: %s says what %s answers, which it does not serve", name, r.Path, op)
					case served && !said:
						t.Errorf("%s: %s does not say what %s answers (engine.Route.Answers)", name, r.Path, op)
					}
				}
			}
		}
	}
}

func TestSanitizedConfigIsAsItsRouteSays(t *testing.T) {
	for _, config := range []*Config{{}, {
		Listeners: []Listener{{Address: "127.0.0.1:0"}}, Seals: sealconfig.Stanzas{{Type: "static"}}, Registration: &ServiceRegistration{},
		Audit: Audit{Devices: []audit.Spec{{Type: "file", Path: "f/"}}}, Lockout: lockout.Defaults{Types: map[string]lockout.Config{"userpass": {}}},
	}} {
		resp := session(t, config)(engine.Read, "sys/config/state/sanitized", "")
		enginetest.CheckAnswer(t, resp.Route, engine.Read, &resp.Response)
	}
}
