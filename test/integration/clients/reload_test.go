//go:build clients

package clients

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// TestReload sends SIGHUP: audit devices come and go without a request that is not recorded, and what cannot be used changes nothing.
func TestReload(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	device := func(name string) string {
		return fmt.Sprintf("audit \"file\" %q {\n  file_path = %q\n}\n", name, filepath.Join(dir, name))
	}
	c := cluster.NewWith(t, cluster.Options{Config: device("one")})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	n := c.Nodes[0]
	client, err := n.Client(c.Keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(n.Config)
	if err != nil {
		t.Fatal(err)
	}
	base, _, _ := strings.Cut(string(text), `audit "file"`)
	reload := func(config, says string) {
		t.Helper()
		if err := os.WriteFile(n.Config, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Kill(n.PID(), syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		poll.Within(t, poll.Timeout, func() error {
			if !strings.Contains(n.Tail(), says) {
				return fmt.Errorf("the log does not say %q:\n%s", says, n.Tail())
			}
			return nil
		})
	}
	recorded := func(mark string, want ...string) {
		t.Helper()
		if _, err := client.Logical().Read("secret/" + mark); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"one", "two"} {
			log, _ := os.ReadFile(filepath.Join(dir, name)) // that is not there has recorded nothing
			if got := strings.Contains(string(log), "secret/"+mark); got != strings.Contains(strings.Join(want, " "), name) {
				t.Errorf("%s: device %s has recorded: %v", mark, name, got)
			}
		}
	}
	recorded("a", "one")
	reload(base+device("one")+device("two"), "devices=2")
	recorded("b", "one", "two")
	reload(base+device("two"), "devices=1")
	recorded("c", "two")
	reload(base+device("two")+"audit \"nothing\" \"three\" {}\n", "keeping the old devices")
	recorded("d", "two")
	reload(base+"max_lease_ttl = \"nonsense\"\n", "keeping the old configuration")
	recorded("e", "two")
	reload(strings.Replace(base, `log_level     = "info"`, `log_level     = "debug"`, 1)+device("two")+"max_lease_ttl = \"1000h\"\n", "take effect when this server is restarted: settings=")
	if !strings.Contains(n.Tail(), "max_lease_ttl") {
		t.Errorf("what waits for a restart is not named:\n%s", n.Tail())
	}
	if !strings.Contains(n.Tail(), "level=debug") {
		t.Errorf("the level is as it was:\n%s", n.Tail())
	}
	recorded("f", "two")
}

// TestReloadSeals checks which changes of seal stanzas SIGHUP applies, and that it names the others.
func TestReloadSeals(t *testing.T) {
	t.Parallel()
	static := func(id string) string {
		return fmt.Sprintf("seal \"static\" {\n  current_key_id = %q\n  current_key = %q\n}\n", id, strings.Repeat(id, 64))
	}
	const multi, restart, reloaded = "enable_multiseal = true\n", `restarted: settings=["seals"]`, "reloaded the seals"
	c := cluster.NewWith(t, cluster.Options{Config: static("a")})
	n := c.Nodes[0]
	text, err := os.ReadFile(n.Config)
	if err != nil {
		t.Fatal(err)
	}
	base := strings.Replace(string(text), static("a"), "", 1)
	counts := map[string]int{}
	for _, step := range []struct{ config, logs string }{
		{static("b"), restart},
		{multi + static("a") + "seal \"shamir\" {}\n", reloaded},
		{multi + static("a") + "seal \"shamir\" {}\nseal \"peer\" { disabled = true }\n", restart},
		{multi + static("b"), reloaded},
		{"", restart},
	} {
		if err := errors.Join(os.WriteFile(n.Config, []byte(base+step.config), 0o600), syscall.Kill(n.PID(), syscall.SIGHUP)); err != nil {
			t.Fatal(err)
		}
		counts[step.logs]++
		poll.Within(t, poll.Timeout, func() error {
			if log := n.Tail(); strings.Count(log, restart) != counts[restart] || strings.Count(log, reloaded) != counts[reloaded] {
				return fmt.Errorf("after %q the log should have %v:\n%s", step.config, counts, log)
			}
			return nil
		})
	}
}
