//go:build release

package install_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// This compiles the whole server again, because Go's cache treats it as another module.
func TestGoInstall(t *testing.T) {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}
	u := newUser(t, root)

	bin := filepath.Join(t.TempDir(), "bin")
	env := append(u.env, "GOBIN="+bin)
	run(t, t.TempDir(), env, "go", "install", module+"/cmd/strongroom@"+release)
	for _, name := range []string{"vault", "strongroom-operator"} { // that a cluster of tests expects
		if err := os.Symlink("strongroom", filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv(cluster.BinDirVariable, bin)
	c := cluster.NewWith(t, cluster.Options{Config: "ui = true\n"})
	page, err := http.Get(c.Nodes[0].Addr + "/ui/")
	if err != nil {
		t.Fatal(err)
	}
	defer page.Body.Close()

	if text, err := io.ReadAll(page.Body); err != nil || !strings.Contains(string(text), `<script type="module"`) {
		t.Errorf("the installed server has no web UI: %v\n%s", err, text)
	}
}
