package sealconfig

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/pluginhost"
)

func TestPluginCommand(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	write(t, map[string]string{
		"b.json": `{"plugin_directory": ".", "plugin_tmpdir": "/run", "plugin": [{"kms": {"ocikms":
			{"command": "oci", "version": "v1", "sha256sum": "` + sum + `", "args": ["a b"], "env": ["A=b,c", "D"]}}}]}`,
	})
	seals := Stanzas{{Type: "ocikms"}}
	if err := bindPluginsOfFile("b.json", seals); err != nil {
		t.Fatal(err)
	}

	path, _ := filepath.Abs("oci")
	want := pluginhost.Command{Path: path, Args: []string{"a b"}, Env: []string{"A=b,c", "D"}, SHA256: []byte(strings.Repeat("\xab", 32)), TempDir: "/run", Version: "v1"}
	if got := seals[0].plugin.command; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}
