package settings

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestLoadReadsEachFileOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	text := []byte("ui = true")
	if err := errors.Join(os.Mkdir("conf", 0o700), os.WriteFile("conf/a.hcl", text, 0o600), os.WriteFile("conf/b.hcl", text, 0o600),
		os.Symlink("conf/a.hcl", "link"), os.Symlink("conf", "dir")); err != nil {
		t.Fatal(err)
	}
	for paths, want := range map[string]string{
		"conf conf/a.hcl":         "conf/b.hcl conf/a.hcl",
		"conf/b.hcl conf":         "conf/a.hcl conf/b.hcl",
		"conf/a.hcl ./conf/a.hcl": "./conf/a.hcl",
		"conf link":               "conf/b.hcl link",
		"dir conf/":               "conf/a.hcl conf/b.hcl",
	} {
		var read []string
		err := Load(strings.Fields(paths), func(b *Block) error { read = append(read, b.At.File); return nil })
		if err != nil || strings.Join(read, " ") != want {
			t.Errorf("%s: read %v, want %s: %v", paths, read, want, err)
		}
	}
}
