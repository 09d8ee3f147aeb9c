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
)

// stepLabel identifies a step in a recording, so that a changed scenario is noticed.
func stepLabel(step string) string {
	if runes := []rune(step); len(runes) > 70 {
		return fmt.Sprintf("%s… %.4x", string(runes[:60]), sha256.Sum256([]byte(step)))
	}
	return step
}

func (s *scenario) recordingFile() string { return "expected/" + s.name + ".jsonl" }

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

func writeRecording(t *testing.T, s *scenario, expected []expectation) {
	var lines []byte
	for _, e := range expected {
		lines = append(append(lines, encodeJSON(e.compact())...), '\n')
	}
	if err := os.WriteFile(s.recordingFile(), lines, 0o644); err != nil {
		t.Fatal(err)
	}
}

// readRecording fails the test if the scenario has changed since it was recorded.
func readRecording(t *testing.T, s *scenario) []expectation {
	t.Helper()
	data, err := os.ReadFile(s.recordingFile())
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var expected []expectation
	for err == nil && decoder.More() {
		var e expectation
		err = decoder.Decode(&e)
		if body, _ := e.Body.(map[string]any); e.Envelope {
			whole := maps.Clone(envelope)
			maps.Copy(whole, body)
			e.Envelope, e.Body = false, whole
		}
		expected = append(expected, e)
	}
	if err != nil || !slices.EqualFunc(expected, s.compared(), func(e expectation, s step) bool { return e.Step == stepLabel(s.text) }) {
		t.Fatalf("%s is missing or out of date (%v): run make compare RECORD=1 RUN=%s", s.recordingFile(), err, s.name)
	}
	return expected
}
