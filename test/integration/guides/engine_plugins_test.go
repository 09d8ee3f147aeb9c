//go:build clients

package guides_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/filelock"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

const (
	pluginGuideSource = "../plugins/testdata"
	pluginGuideDir    = "/usr/local/libexec/strongroom/"
)

// pluginGuideBinary returns the path at which test/integration/plugins caches one of its sample plugins.
func pluginGuideBinary(t *testing.T, name string) string {
	cache, err := os.UserCacheDir()
	check(t, err)
	source, err := filepath.Abs(pluginGuideSource)
	check(t, err)
	key := sha256.Sum256([]byte(source))
	return filepath.Join(cache, "strongroom", "plugins", fmt.Sprintf("%x", key[:6]), name)
}

func pluginGuideBuild(t *testing.T, name string) {
	path := pluginGuideBinary(t, name)
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	unlock, err := filelock.Acquire(t.Context(), path+".lock", func() {})
	check(t, err)
	defer unlock()
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", path, "./"+name)
	cmd.Dir, cmd.Env = pluginGuideSource, append(os.Environ(), gobuild.Env()...)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, output)
	}
}

// pluginGuideConfigure restarts the server with the plugin guide's plugin_directory.
func pluginGuideConfigure(t *testing.T, s *session) {
	node := s.server.Nodes[0]
	writeFile(t, node.Config, readFile(t, node.Config)+"\n"+readPage(t, "guides/plugins")[1].Text)
	check(t, node.Restart(t.Context()))
	check(t, s.server.Unseal(t.Context(), node))
	_, err := s.server.Leader(t.Context())
	check(t, err)
}

// pluginGuideSetup installs two versions of the sample plugin. Scripts pass the arguments that it needs.
func pluginGuideSetup(t *testing.T, s *session) {
	command := "exec " + pluginGuideBinary(t, "sample") + " -dir=" + t.TempDir()
	engineScript(t, s, pluginGuideDir+"my-plugin", command)
	engineScript(t, s, pluginGuideDir+"my-plugin-1.1.0", command+" -version=v1.1.0")
	pluginGuideConfigure(t, s)
}

// databasePluginGuideSetup substitutes the sample plugin, whose database is a directory, for the Redis plugin.
// That one takes minutes to build, so only `make plugins` runs it.
func databasePluginGuideSetup(t *testing.T, s *session) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "users", "strongroom"), "change-me")
	s.run(t, "install -D "+pluginGuideBinary(t, "sampledb")+" "+pluginGuideDir+"vault-plugin-database-redis")
	s.fill("port=6379", "port=6379 dir="+dir)
	pluginGuideConfigure(t, s)
	t.Cleanup(func() {
		if username, password := engineCredentials(t, s, "user-"); readFile(t, filepath.Join(dir, "users", username)) != password {
			t.Errorf("the database has another password for %s", username)
		}
	})
}
