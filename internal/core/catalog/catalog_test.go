package catalog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestVersionThatRuns(t *testing.T) {
	for _, c := range []struct{ registered, pinned, mount, want string }{
		{"v1.10.0 v1.9.0 v1.10.0-rc1", "", "", "v1.10.0"},
		{"v1.0.0 -", "", "", ""},
		{"v1.0.0 v2.0.0", "", "v1.0.0", "v1.0.0"},
		{"v1.0.0 v2.0.0", "v1.0.0", "v2.0.0", "v1.0.0"},
		{"v2.0.0 -", "", "v1.0.0", "error"},
		{"v2.0.0", "v1.0.0", "v2.0.0", "error"},
		{"", "", "", "error"},
	} {
		e := Entry{Pinned: c.pinned}
		for version := range strings.FieldsSeq(c.registered) {
			e.add(Plugin{Version: strings.TrimPrefix(version, "-")})
		}
		p, err := e.resolve(ID{Secret, "a"}, c.mount)
		if err != nil {
			p.Version = "error"
		}
		if p.Version != c.want {
			t.Errorf("%+v: got %q", c, p.Version)
		}
	}
}

func TestCommandStaysInTheDirectory(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	for _, err := range []error{
		os.MkdirAll(at("plugins/data"), 0o700), os.WriteFile(at("plugins/data/a"), nil, 0o700), os.WriteFile(at("plugins-old"), nil, 0o700),
		os.Symlink("plugins", at("link")), os.Symlink("data/a", at("plugins/inside")), os.Symlink("../plugins-old", at("plugins/outside")), os.Symlink("..", at("plugins/up")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	c := Catalog{Directory: at("link")}
	for command, allowed := range map[string]bool{"data/a": true, "inside": true, "outside": false, "up/plugins-old": false, "../plugins-old": false, at("plugins-old"): false, "missing": false} {
		if _, err := c.Command(Plugin{Command: command, SHA256: make([]byte, 32)}); (err == nil) != allowed {
			t.Errorf("%s: %v", command, err)
		}
	}
	if _, err := c.Command(Plugin{Command: "inside"}); err == nil {
		t.Error("a plugin without a checksum would run")
	}
	for _, declared := range []bool{false, true} { // a stored entry may come from an edited export
		if _, err := c.Command(Plugin{Command: "inside", SHA256: make([]byte, 32), Env: []string{"LD_PRELOAD=/a.so"}, Declared: declared}); (err == nil) != declared {
			t.Errorf("declared=%t: %v", declared, err)
		}
	}
}

func TestEnvFromTheAPI(t *testing.T) {
	for entry, allowed := range map[string]bool{"A=b,c=d": true, "A=": true, "VAULT_TOKEN": false, "=a": false, "LD_PRELOAD=/a.so": false, "A=\x00": false} {
		if err := CheckEnv([]string{entry}); (err == nil) != allowed {
			t.Errorf("%q: %v", entry, err)
		}
	}
}

func TestNameLength(t *testing.T) {
	for length, valid := range map[int]bool{128: true, 129: false} {
		if err := CheckName(strings.Repeat("a", length)); (err == nil) != valid {
			t.Errorf("%d characters: %v", length, err)
		}
	}
}
