package audit

import (
	"bytes"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestAPIEnablesStandardOutput(t *testing.T) {
	directories := []string{t.TempDir()}
	cases := []struct {
		options     map[string]string
		directories []string
		allowed     bool
	}{
		{map[string]string{"file_path": "stdout"}, directories, true},
		{map[string]string{"path": "STDOUT"}, directories, true},
		{map[string]string{"file_path": "/dev/stdout"}, directories, true},
		{map[string]string{"file_path": "/dev/stderr"}, directories, true},
		{map[string]string{"file_path": "stdout"}, nil, false},
		{map[string]string{"file_path": "stdout", "log_raw": "true"}, directories, false},
		{map[string]string{"file_path": "stdout", "prefix": "forged\n"}, directories, false},
		{map[string]string{"file_path": "./stdout"}, directories, false},
		{map[string]string{"file_path": "discard", "path": "stdout"}, directories, false},
	}

	for _, c := range cases {
		j, store := journal(t, Options{Folders: c.directories, Stdout: new(bytes.Buffer)})
		err := j.Enable(t.Context(), storage.Begin(store), Spec{Type: "file", Path: "out", Options: c.options})
		if (err == nil) != c.allowed {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
