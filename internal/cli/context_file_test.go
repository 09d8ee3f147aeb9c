package cli

import (
	"encoding/json"
	"os"
	"reflect"
	"testing"
)

func FuzzParseContexts(f *testing.F) {
	vector, err := os.ReadFile("../../docs/format/vectors/contexts.json")
	if err != nil {
		f.Fatal(err)
	}

	f.Add(string(vector))
	f.Fuzz(func(t *testing.T, content string) {
		file, err := parseContexts([]byte(content))
		if err != nil {
			return
		}

		written, _ := json.Marshal(file)
		if again, err := parseContexts(written); !reflect.DeepEqual(file, again) {
			t.Errorf("%s was read as %+v: %v", written, again, err)
		}
	})
}
