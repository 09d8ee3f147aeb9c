package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// A sandbox runs the binaries of one version, away from the user's files and servers.
type sandbox struct {
	home, bin string
	env       []string
}

func currentSandbox(t *testing.T) *sandbox {
	dir, err := cluster.Build(t.Context(), t.Output())
	check(t, err)
	return newSandbox(t, filepath.Join(dir, "strongroom"), filepath.Join(dir, "strongroom-operator"))
}

func releasedSandbox(t *testing.T) *sandbox {
	return newSandbox(t, former.Release(t, former.Commit), former.Operator(t, former.Commit))
}

const kubeconfig = `current-context: test
contexts: [{name: test, context: {cluster: test, user: test, namespace: test}}]
clusters: [{name: test, cluster: {server: "https://%s"}}]
users: [{name: test, user: {token: test}}]
`

func newSandbox(t *testing.T, server, operator string) *sandbox {
	s := &sandbox{home: t.TempDir(), bin: t.TempDir()}
	for _, name := range []string{"strongroom", "vault", "kubectl-strongroom", "kubectl_strongroom", "pgrep", "pkill"} {
		check(t, os.Symlink(server, filepath.Join(s.bin, name)))
	}
	check(t, os.Symlink(operator, filepath.Join(s.bin, "strongroom-operator")))

	free := freeport.Addr(t)
	kubeconfigFile := filepath.Join(s.home, "kubeconfig")
	check(t, os.WriteFile(kubeconfigFile, fmt.Appendf(nil, kubeconfig, free), 0o600))

	s.env = append(nometadata.Env(),
		"HOME="+s.home,
		"PATH="+s.bin+":"+os.Getenv("PATH"),
		"KUBECONFIG="+kubeconfigFile,
		"FREE="+free,
		"VAULT_ADDR=http://"+free,
		"VAULT_MAX_RETRIES=0",
	)
	return s
}

type result struct {
	code           int
	stdout, stderr string
}

func (r result) output() string   { return r.stdout + r.stderr }
func (r result) exitFact() string { return fmt.Sprint("exit: ", r.code) }

// run runs a bash command. It appends args without expansion.
func (s *sandbox) run(t *testing.T, command string, args ...string) result {
	ctx, cancel := context.WithTimeout(t.Context(), poll.Timeout)
	defer cancel()

	if len(args) > 0 {
		command += ` "$@"`
	}

	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", append([]string{"-o", "pipefail", "-c", command, "bash"}, args...)...)
	cmd.Dir, cmd.Env = s.home, s.env
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

	err := cmd.Run()
	if cmd.ProcessState.ExitCode() < 0 {
		t.Fatalf("%s %s: %v\n%s%s", command, args, err, &stdout, &stderr)
	}
	return result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}
