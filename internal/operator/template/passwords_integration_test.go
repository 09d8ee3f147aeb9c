//go:build clients

package template

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

func TestApacheAcceptsHtpasswd(t *testing.T) {
	if err := apt.Install("apache2-utils", "", func() bool { _, err := exec.LookPath("htpasswd"); return err == nil }); err != nil {
		t.Fatal(err)
	}
	for _, password := range []string{"x", "pä$$ wörd:\"'\xff", strings.Repeat("0123456789", 7) + "ab"} {
		line, err := newTestHasher("key").htpasswd("anna", password)
		if err != nil {
			t.Fatal(err)
		}
		if err := bcrypt.CompareHashAndPassword([]byte(strings.TrimPrefix(line, "anna:")), []byte(password)); err != nil {
			t.Errorf("Go's bcrypt, for %q: %v", password, err)
		}
		file := filepath.Join(t.TempDir(), "users")
		if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		for attempt, right := range map[string]bool{password: true, password[:len(password)-1] + "?": false} {
			if out, err := exec.Command("htpasswd", "-vb", file, "anna", attempt).CombinedOutput(); (err == nil) != right {
				t.Errorf("htpasswd -v with %q for %q: %v: %s", attempt, password, err, out)
			}
		}
	}
}
