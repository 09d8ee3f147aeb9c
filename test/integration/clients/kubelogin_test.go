//go:build release

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/thirdparty"
)

// kubelogin gets the token that kubectl shows to a cluster. The test is manual, because not every module proxy serves its dependencies.
func TestKubelogin(t *testing.T) {
	s := startDev(t)
	addr := freeport.Addr(t)
	callback := strings.Replace("http://"+addr, "127.0.0.1", "localhost", 1)
	app, token := withApplication(t, s, "public", callback)
	cmd := exec.Command(thirdparty.Install(t, "github.com/int128/kubelogin@v1.36.4"), "get-token", "--oidc-issuer-url="+app.issuer, "--oidc-client-id="+app.id,
		"--oidc-extra-scope=email", "--listen-address="+addr, "--skip-open-browser", "--token-cache-dir="+filepath.Join(t.TempDir(), "cache"))
	login := run(t, cmd)
	said := func() string { return string(must[[]byte](t)(os.ReadFile(login.Log))) }
	poll.Within(t, poll.Timeout, func() error {
		if !strings.Contains(said(), callback) {
			return fmt.Errorf("kubelogin names no page: %s", said())
		}
		return nil
	})
	browses(t, s.addr, token, callback)
	select {
	case <-login.Exited():
	case <-time.After(poll.Timeout):
		t.Fatalf("kubelogin does not exit: %s", said())
	}
	if !regexp.MustCompile(`"kind":"ExecCredential".*"token":"ey[^"]+"`).MatchString(said()) {
		t.Errorf("kubelogin says\n%s", said())
	}
}
