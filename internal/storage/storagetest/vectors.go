package storagetest

import (
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
)

// Vectors holds what is stored as JSON to the file of docs/format at that path: each value, a pointer, is a line of its own
// there, byte for byte as it is stored, and nothing of it is lost when it is read.
func Vectors(t *testing.T, page string, values ...any) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range values {
		stored, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), "\n"+string(stored)+"\n") {
			t.Errorf("%s does not have this %T:\n%s", page, v, stored)
		}
		read := reflect.New(reflect.TypeOf(v).Elem())
		if err := json.Unmarshal(stored, read.Interface()); err != nil {
			t.Error(err)
		}
		if again, err := json.Marshal(read.Interface()); err != nil || string(again) != string(stored) {
			t.Errorf("%s is stored again as %s, %v", stored, again, err)
		}
	}
}
