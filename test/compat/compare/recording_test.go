package compare

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

// stepLabel identifies a step in a recording, so that a changed scenario is noticed.
func stepLabel(step string) string {
	if runes := []rune(step); len(runes) > 70 {
		return fmt.Sprintf("%s… %.4x", string(runes[:60]), sha256.Sum256([]byte(step)))
	}
	return step
}

func (e expectation) label() string { return e.Step }
func (p promise) label() string     { return p.Step }

// The directories of the recordings.
const (
	vaultDir   = "expected/"
	releaseDir = "released/" + former.Commit + "/"
)

// envelope has the usual values of the fields that almost every response has.
var envelope = map[string]any{
	"request_id": "<uuid>", "lease_id": "", "renewable": false, "lease_duration": json.Number("0"), "data": nil, "wrap_info": nil, "auth": nil,
}

// compact leaves out the envelope's usual values, which keeps recordings short.
func (e expectation) compact() expectation {
	body, _ := e.Body.(map[string]any)
	for key := range envelope {
		if _, ok := body[key]; !ok {
			return e
		}
	}
	body = maps.Clone(body)
	maps.DeleteFunc(body, func(key string, value any) bool {
		usual, ok := envelope[key]
		return ok && reflect.DeepEqual(usual, value)
	})
	e.Envelope, e.Body = true, body
	return e
}

func writeRecording[R record](t *testing.T, dir string, s *scenario, records []R) {
	var lines []byte
	for _, r := range records {
		lines = append(append(lines, encodeJSON(r)...), '\n')
	}

	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+s.name+".jsonl", lines, 0o644); err != nil {
		t.Fatal(err)
	}
}

// readRecording fails the test if the scenario has changed since it was recorded.
func readRecording[R record](t *testing.T, dir string, s *scenario) []R {
	t.Helper()
	file := dir + s.name + ".jsonl"
	data, err := os.ReadFile(file)
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var records []R
	for err == nil && decoder.More() {
		var r R
		err = decoder.Decode(&r)
		records = append(records, r)
	}
	if err != nil || !slices.EqualFunc(records, s.compared(), func(r R, s step) bool { return r.label() == stepLabel(s.text) }) {
		t.Fatalf("%s is missing or out of date (%v): run make compare RECORD=1 RUN=%s", file, err, s.name)
	}
	return records
}

func readExpected(t *testing.T, s *scenario) []expectation {
	return mapSlice(readRecording[expectation](t, vaultDir, s), func(e expectation) expectation {
		if body, _ := e.Body.(map[string]any); e.Envelope {
			whole := maps.Clone(envelope)
			maps.Copy(whole, body)
			e.Envelope, e.Body = false, whole
		}
		return e
	})
}
