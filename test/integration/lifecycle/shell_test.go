//go:build integration

package lifecycle

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// The owner's shell finds only realCommands and standIns, so that no advice can reach the machine that runs the test.
var realCommands = []string{"sh", "date", "df", "find", "grep", "mkdir", "mv", "rm", "tar", "touch"}

// ask sends a request to serveShell, and reads its response.
const ask = `ask() { echo "$*" >&3; read -r response <&4; }` + "\n"

var standIns = map[string]string{
	"ssh": `while [ "${1#-}" != "$1" ]; do shift; done
ask ssh "$1"
[ -n "$response" ] || { echo "ssh: no route to $1" >&2; exit 255; }
export MACHINE="$1"
shift
cd "$response" && exec sh -c "$*"`,
	"sudo":      `exec "$@"`,
	"systemctl": `ask systemctl "$MACHINE" "$@"; exit "$response"`,

	"timedatectl": `[ "$*" = "set-ntp true" ] && ask timedatectl`,

	"sleep": "", // the owner is impatient

	// These only show something.
	"journalctl": "",
	"dmesg":      "",

	// The owner types the key shares and the password at the prompts.
	"vault": `case "$*" in
login) ask login; exit ;;
"operator unseal"*) for share in $SHARES; do "$CLI" "$@" "$share" >/dev/null || exit; done; exit ;;
"operator raft snapshot diff "*) ask diff "$@"; exit ;;
write*/resume/*) ask resume "$@" ;;
esac
exec "$CLI" "$@"`,
}

func cliBinary(t *testing.T) string {
	dir, err := cluster.BuildServer(t.Context(), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return cmp.Or(os.Getenv(binaryVariable), filepath.Join(dir, "strongroom"))
}

// installShell creates the only directory in the owner's PATH. It must run before any test starts a process:
// a concurrent fork would inherit a script's open file, which then cannot be executed.
func installShell(t *testing.T) string {
	dir := t.TempDir()
	var errs []error
	for _, name := range realCommands {
		target, err := exec.LookPath(name)
		errs = append(errs, err, os.Symlink(target, filepath.Join(dir, name)))
	}
	for name, script := range standIns {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+ask+script+"\n"), 0o700))
	}

	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return dir
}

// ownersCommand runs in the owner's terminal, with the address of m.
func ownersCommand(ctx context.Context, o *owner, m *machine, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = o.site.dir // see newSchedule
	cmd.WaitDelay = time.Second
	cmd.Env = slices.Concat(cluster.CleanEnv(), o.site.bucket.Environ(), []string{
		"PATH=" + o.site.shellPath,
		"HOME=" + o.site.dir,
		"CLI=" + o.site.cliBinary,
		"SHARES=" + strings.Join(o.keys.shares, " "),
		"VAULT_ADDR=" + m.addr(),
		"VAULT_TOKEN=" + o.token,
	})
	return cmd
}

var (
	errUnreachable = errors.New("the machine is unreachable")

	// misunderstood matches the complaints of the shell and the CLI about a command itself.
	misunderstood = regexp.MustCompile(`(?m)^\S*(sh|sudo): .*(not found|[Ss]yntax error)|flag provided but not defined|[Uu]nknown (command|flag)|^Usage:`)
)

const peerRemoved = "Peer removed successfully"

// paste runs commands in a shell, as they were printed by m. The error has their output.
func paste(o *owner, m *machine, commands string) error {
	ctx, cancel := context.WithTimeout(context.Background(), poll.Timeout)
	defer cancel()

	requests, requestsEnd, err := os.Pipe()
	o.site.must(err)
	defer requests.Close()
	responsesEnd, responses, err := os.Pipe()
	o.site.must(err)
	defer responses.Close()

	var output bytes.Buffer
	cmd := ownersCommand(ctx, o, m, "sh", "-c", commands)
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.ExtraFiles = []*os.File{requestsEnd, responsesEnd}
	o.site.must(errors.Join(cmd.Start(), requestsEnd.Close(), responsesEnd.Close()))

	for lines := bufio.NewScanner(requests); lines.Scan(); {
		fmt.Fprintln(responses, serveShell(o, m, strings.Fields(lines.Text())))
	}
	err = cmd.Wait()
	if err != nil {
		o.failedPastes++
	}
	if err != nil && strings.Contains(output.String(), peerRemoved) {
		o.halfReplaced = fmt.Errorf("%s\n%s", commands, &output)
	}

	switch {
	case ctx.Err() != nil, misunderstood.Match(output.Bytes()):
		o.t.Fatalf("invariant 12: the owner cannot run this advice: %v\n%s\n%s", err, commands, &output)
	case strings.Contains(output.String(), "ssh: no route"):
		return errUnreachable
	case err != nil:
		return fmt.Errorf("%w: %s", err, &output)
	}
	return nil
}

// serveShell does the work of the stand-ins.
func serveShell(o *owner, printer *machine, request []string) (response string) {
	switch request[0] {
	case "login":
		if token, err := printer.login(); err == nil {
			o.token = token
		}
		return ""
	case "timedatectl":
		syncClocks(o)
		return ""
	case "diff":
		compareSnapshots(o, printer, request[1:])
		return ""
	case "resume":
		if s := findSchedule(o, path.Base(request[len(request)-1])); s != nil && !s.forked {
			o.t.Fatalf("invariant 10: the report advises to resume, but production has all changes in the %s", s.name)
		}
		return ""
	}

	i := slices.IndexFunc(o.nodes, func(m *machine) bool { return m.host == request[1] })
	if i < 0 {
		o.t.Fatalf("invariant 12: the advice %q names none of the owner's machines", request)
	}
	m := o.nodes[i]

	if request[0] == "ssh" {
		if hasPower := m.process != nil || m.isIdle; !hasPower || m.isCutOff {
			return ""
		}
		return m.dir
	}
	return fmt.Sprint(systemctl(o, m, request[2]))
}

// systemctl returns an exit code. Like the package's unit, it waits until the server is ready.
func systemctl(o *owner, m *machine, verb string) int {
	if !slices.Contains([]string{"start", "stop", "restart"}, verb) {
		o.t.Fatalf("invariant 12: the owner does not know systemctl %s", verb)
	}

	if verb != "start" && m.process != nil {
		_ = m.process.Stop() // a server with a fault may exit with an error
		m.process, m.isIdle = nil, true
		o.serviceStops++
	}
	if verb == "stop" || m.process != nil {
		return 0
	}

	m.launch()
	awaitStart(m)
	if m.process == nil {
		return 1
	}
	return 0
}
