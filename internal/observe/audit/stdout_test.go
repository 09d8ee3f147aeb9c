package audit

import (
	"bytes"
	"strings"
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

func TestEmptyDirectoriesAreNamedAsTheCause(t *testing.T) {
	j, store := journal(t, Options{})
	err := j.Enable(t.Context(), storage.Begin(store), Spec{Type: "file", Path: "out", Options: map[string]string{"file_path": "stdout"}})
	if err == nil || !strings.Contains(err.Error(), "audit_directories is empty") {
		t.Errorf("got %v", err)
	}
}

func TestSearchExplainsStandardOutput(t *testing.T) {
	j, store := journal(t, Options{Folders: []string{t.TempDir()}, Stdout: new(bytes.Buffer)})
	tx := storage.Begin(store)
	if err := j.Enable(t.Context(), tx, Spec{Type: "file", Path: "out", Options: map[string]string{"file_path": "stdout"}}); err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}

	for _, device := range []string{"", "out"} {
		_, err := j.Search(t.Context(), storage.Begin(store), Query{Device: device})
		if err == nil || !strings.Contains(err.Error(), "stdout cannot be searched") {
			t.Errorf("device %q: got %v", device, err)
		}
	}
}
