package main

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
)

const mainArgsVariable = "STRONGROOM_TEST_MAIN_ARGS"

// mainCommand runs main in a child process that writes to out. See TestMain.
func mainCommand(t *testing.T, out *os.File, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = append(nometadata.Env(), mainArgsVariable+"="+strings.Join(args, "\n"), "HOME="+t.TempDir())
	cmd.Stdout, cmd.Stderr = out, out
	return cmd
}

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	return r, w
}

// waitForBanner reads the output of a dev server until it is ready.
func waitForBanner(t *testing.T, r *os.File) {
	r.SetReadDeadline(time.Now().Add(time.Minute))
	for word := ""; word != "production!"; { // the end of the banner
		if _, err := fmt.Fscan(r, &word); err != nil {
			t.Fatal(err)
		}
	}
}

func TestClosedOutput(t *testing.T) {
	r, w := newPipe(t)
	r.Close()
	for command, dies := range map[string]bool{"server": false, "injector": false, "csi-driver": false, "csi-provider": false, "agent": false, "proxy": false,
		"version": true, "operator diagnose": true} {
		cmd := mainCommand(t, w, append(strings.Fields(command), "-no-such-flag")...) // each prints an error
		if err := cmd.Run(); cmd.ProcessState == nil || err == nil {
			t.Fatalf("%s: %v", command, err)
		}
		if died := cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGPIPE; died != dies {
			t.Errorf("%s: %s", command, cmd.ProcessState)
		}
	}
}

func TestAuditOnClosedStdoutFailsClosed(t *testing.T) {
	dir := t.TempDir()
	config, log := filepath.Join(dir, "server.hcl"), filepath.Join(dir, "server.log")
	if err := os.WriteFile(config, fmt.Appendf(nil, "log_file = %q\naudit \"file\" \"out\" { options { file_path = \"stdout\" } }", log), 0o600); err != nil {
		t.Fatal(err)
	}
	address := freeport.Addr(t)
	r, w := newPipe(t)
	cmd := mainCommand(t, w, "server", "-dev", "-dev-root-token-id=root", "-dev-listen-address="+address, "-config="+config)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	w.Close()
	waitForBanner(t, r)
	wantStatus := func(path string, want int) {
		t.Helper()
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/v1/"+path, nil)
		req.Header.Set("X-Vault-Token", "root")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if resp.Body.Close(); resp.StatusCode != want {
			t.Errorf("%s: status %d, want %d", path, resp.StatusCode, want)
		}
	}
	wantStatus("auth/token/lookup-self", http.StatusOK)
	r.Close()
	wantStatus("auth/token/lookup-self", http.StatusInternalServerError)
	wantStatus("sys/seal-status", http.StatusOK)
	cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Errorf("the server: %v", err)
	}
	if text, _ := os.ReadFile(log); !strings.Contains(string(text), "stopping") {
		t.Errorf("log_file ends with the closed pipe:\n%s", text)
	}
}
