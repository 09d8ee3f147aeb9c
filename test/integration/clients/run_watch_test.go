//go:build clients

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

const watchEverySecond = "exec vault run -watch -watch-interval=1s "

// job is a script that runs in the background, with its output in files.
type job struct {
	t    *testing.T
	cmd  *exec.Cmd
	dir  string
	done chan struct{}
}

func (m *team) background(script string) *job {
	j := &job{t: m.t, dir: m.t.TempDir(), done: make(chan struct{})}
	j.cmd = exec.Command("sh", "-c", fmt.Sprintf("exec >%[1]s/stdout 2>%[1]s/stderr; %s", j.dir, script))
	j.cmd.Dir = m.home
	j.cmd.Env = append(os.Environ(), "HOME="+m.home, "VAULT_ADDR="+m.addr, "VAULT_MAX_RETRIES=0", "PATH="+binDir+":"+os.Getenv("PATH"))
	j.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // without the terminal of whoever runs the tests
	if err := j.cmd.Start(); err != nil {
		m.t.Fatal(err)
	}

	go func() {
		_ = j.cmd.Wait()
		close(j.done)
	}()
	m.t.Cleanup(func() { j.stop() })
	return j
}

func (j *job) read(stream string) string {
	text, _ := os.ReadFile(filepath.Join(j.dir, stream))
	return string(text)
}

// await waits until all of a stream matches a text with holes.
func (j *job) await(stream, want string) {
	j.t.Helper()
	poll.Within(j.t, poll.Timeout, func() error {
		if !matches(want, j.read(stream)) {
			return fmt.Errorf("want %s %q, got stdout %q and stderr %q", stream, want, j.read("stdout"), j.read("stderr"))
		}
		return nil
	})
}

func (j *job) wait() (code int) {
	j.t.Helper()
	poll.Until(j.t, "the exit", func() bool {
		select {
		case <-j.done:
			return true
		default:
			return false
		}
	})
	return j.cmd.ProcessState.ExitCode()
}

func (j *job) stop() (code int) {
	_ = j.cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	return j.wait()
}

func (m *team) put(key string, fields map[string]any) {
	m.t.Helper()
	m.write("secret/data/"+key, map[string]any{"data": fields})
}

func TestRunWatchPolls(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1", "unused": "1"})
	m.write("old/app", map[string]any{"B": "b1", "C": "c1"})

	j := m.background(m.asDeveloper() + "echo 'A=vault:secret/app#A' >app.env; " + watchEverySecond +
		`-env-file=app.env -env=old/app -- sh -c 'echo "$A $B $C"; test "$A" = last && exit 7; exec sleep 1000'`)
	j.await("stdout", "a1 b1 c1\n")

	m.put("app", map[string]any{"A": "a1", "unused": "2"})
	m.write("old/app", map[string]any{"B": "b2"})
	j.await("stdout", "a1 b1 c1\na1 b2 \n")

	m.put("app", map[string]any{"A": "last"})
	if code := j.wait(); code != 7 {
		t.Errorf("exit code %d, want 7", code)
	}
	j.await("stdout", "a1 b1 c1\na1 b2 \nlast b2 \n")
	j.await("stderr", "Restarting{any} B, C changed.\nRestarting{any} A changed.\n")
}

func TestRunWatchUsesEventsInAContext(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1"})

	j := m.background(`vault context add -address="$VAULT_ADDR" -namespace=team team >/dev/null; unset VAULT_ADDR
export VAULT_CONTEXT=team; vault login root >/dev/null
exec vault run -watch -watch-interval=1h -env=secret/app -- sh -c 'echo $A; exec sleep 1000'`)
	j.await("stdout", "a1\n")
	m.put("app", map[string]any{"A": "a2"})
	j.await("stdout", "a1\na2\n")
}

func TestRunWatchReplacesLeases(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()

	j := m.background(m.asDeveloper() + watchEverySecond +
		`-env=SHORT=database/creds/short#username -env=LONG=database/creds/long#username -- sh -c 'echo $SHORT $LONG; exec sleep 1000'`)
	j.await("stdout", "V_{any}\n")
	first := strings.Fields(j.read("stdout"))
	short := "database/creds/short/"
	id := short + fmt.Sprint(must[*api.Secret](t)(m.root.Logical().List("sys/leases/lookup/" + short)).Data["keys"].([]any)[0])
	poll.Until(t, "a renewal", func() bool { return must[*api.Secret](t)(m.root.Sys().Lookup(id)).Data["last_renewal"] != nil })
	if users := redis.Users(t); len(users) != 2 {
		t.Errorf("polls created users: %q", users)
	}

	j.await("stdout", "V_{any}\nV_{any} "+first[1]+"\n")
	replacement := strings.Fields(j.read("stdout"))[2]
	if replacement == first[0] || !slices.Contains(redis.Users(t), replacement) {
		t.Errorf("%s was replaced by %s, and the database has %q", first[0], replacement, redis.Users(t))
	}

	j.stop()
	j.await("stderr", "Restarting{any} SHORT changed.\n")
	poll.Until(t, "the users' removal", func() bool { return len(redis.Users(t)) == 0 })
}

func TestRunWatchFollowsAStaticRole(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	redis := m.addRedis()
	redis.RunCommand(t, "ACL", "SETUSER", "app", "on", ">first", "+@all")
	m.write("database/static-roles/app", map[string]any{"db_name": "redis", "username": "app", "rotation_period": "1h"})
	m.write("sys/policies/password/p", map[string]any{"policy": "length = 20\nrule \"charset\" { charset = \"abcdef\" }"})

	j := m.background(m.asDeveloper() + watchEverySecond + `-env=database/static-creds/app -env=NEW=sys/policies/password/p/generate ` +
		`-- sh -c 'echo $NEW $password; exec sleep 1000'`)
	j.await("stdout", "{any}\n")
	generated := strings.Fields(j.read("stdout"))[0]

	m.write("database/rotate-role/app", nil)
	j.await("stdout", "{any}\n"+generated+" {any}\n")
	if err := redis.Login("app", strings.Fields(j.read("stdout"))[3]); err != nil {
		t.Error(err)
	}
	j.await("stderr", "WARNING!{any} only once: sys/policies/password/p/generate\nRestarting{any}password{any}\n")
}

func TestRunWatchOutlastsFailures(t *testing.T) {
	t.Parallel()
	s := startFile(t, "")
	root, shares := s.unsealed(t)
	poll.Within(t, poll.Timeout, func() error {
		_, err := root.Sys().ListMounts()
		return err
	})
	m := newTeam(t, s, root)
	m.put("a", map[string]any{"A": "a1"})
	m.put("b", map[string]any{"B": "b1"})
	token := m.token(api.TokenCreateRequest{})

	j := m.background(m.as(token) + watchEverySecond + `-env=secret/a#A -env=secret/b -- sh -c 'echo $A $B; exec sleep 1000'`)
	j.await("stdout", "a1 b1\n")
	var stderr string
	awaitLine := func(line string) {
		t.Helper()
		stderr += line + "\n"
		j.await("stderr", stderr)
	}

	must[*api.Secret](t)(m.root.Logical().Delete("secret/data/a"))
	awaitLine("WARNING!{any}no secret at secret/data/a")
	m.put("a", map[string]any{"other": "1"})
	awaitLine(`WARNING!{any}secret/a has no field "A"{any}`)
	m.put("b", map[string]any{"B": "b2"})
	awaitLine("Restarting{any} B changed.")
	m.put("a", map[string]any{"A": "a1"})
	awaitLine("{any} again.")

	if err := root.Sys().Seal(); err != nil {
		t.Fatal(err)
	}
	awaitLine("WARNING!{any}sealed{any}")
	for _, share := range shares[:3] {
		must[*api.SealStatusResponse](t)(root.Sys().Unseal(share))
	}
	awaitLine("{any} again.")

	m.write("auth/token/revoke", map[string]any{"token": token})
	awaitLine("WARNING!{any}log in{any}")
	if err := s.proc.Stop(); err != nil {
		t.Fatal(err)
	}
	awaitLine("WARNING!{any}will keep trying{any}")

	if code := j.stop(); code != 143 {
		t.Errorf("exit code %d, want 143", code)
	}
	j.await("stdout", "a1 b1\na1 b2\n")
}

func TestRunWatchOutlastsOversizedValues(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1"})

	// Linux allows a quarter of the stack for all variables.
	j := m.background(m.asDeveloper() + "ulimit -s 1024; " + watchEverySecond + `-env=secret/app -- sh -c 'echo $A; exec sleep 1000'`)
	j.await("stdout", "a1\n")

	m.put("app", map[string]any{"A": strings.Repeat("x", 200_000)})
	j.await("stderr", "WARNING!{any}secret/app{any} A is too large{any}\n")
	_, stderr, code := m.shell(t, m.asDeveloper()+"vault run -env=secret/app -- true")
	if code != 126 || !strings.Contains(stderr, " A is too large") {
		t.Errorf("at the start: exit code %d, stderr %q", code, stderr)
	}

	m.put("app", map[string]any{"A": "a2"})
	j.await("stdout", "a1\na2\n")

	large := strings.Repeat("x", 100_000)
	m.put("app", map[string]any{"A": large, "B": large, "C": large})
	poll.Until(t, "the warning", func() bool { return strings.Contains(j.read("stderr"), "262144 bytes in total") })

	m.put("app", map[string]any{"A": "a3"})
	j.await("stdout", "a1\na2\na3\n")
}

func TestRunWatchSaysThatARestartWaits(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1"})

	j := m.background(m.asDeveloper() + watchEverySecond +
		`-env=secret/app -- sh -c 'trap "echo survived" INT; echo $A; while :; do sleep 1; done'`)
	j.await("stdout", "a1\n")
	if err := j.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	j.await("stdout", "a1\nsurvived\n")

	m.put("app", map[string]any{"A": "a2"})
	j.await("stderr", "{any}interrupted{any}the restart waits for {any}s.\n")
}

func TestRunWatchMasksOldAndNewValues(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "the-first-value"})

	j := m.background(m.asDeveloper() + watchEverySecond + `-mask -env=secret/app -- sh -c 'echo $A >>seen; cat seen; exec sleep 1000'`)
	j.await("stdout", "<masked>\n")
	m.put("app", map[string]any{"A": "the-second-value"})
	j.await("stdout", "<masked>\n<masked>\n<masked>\n")
}

// A signal that arrives while the program stops for a restart must prevent the next start.
func TestRunWatchExitsDuringARestart(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1"})

	// The program outlasts SIGTERM, so it is killed after the grace period.
	j := m.background(m.asDeveloper() + watchEverySecond +
		`-env=secret/app -- sh -c 'trap "echo stopping" TERM; echo $A; while :; do sleep 1; done'`)
	j.await("stdout", "a1\n")
	m.put("app", map[string]any{"A": "a2"})
	j.await("stdout", "a1\nstopping\n")

	if code := j.stop(); code != 143 {
		t.Errorf("exit code %d, want 143", code)
	}
	j.await("stdout", "a1\nstopping\n")
}

// The first program takes the terminal as a shell does, disables Ctrl-C, and dies without restoring either.
func TestRunWatchOnATerminal(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "first"})

	term := openTerminal(t, m.addr)
	const program = `if [ $A = first ]; then
  stty -isig
  exec bash --norc -ic 'trap "kill -KILL $$" TERM; vault kv put secret/app A=second >/dev/null; while :; do :; done'
fi
stty -a | grep -qw -- -isig && exit 1
printf 'name? '; read name; echo "hello $name"`
	if err := os.WriteFile(filepath.Join(term.Dir, "program"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	term.ReplyTo(regexp.MustCompile(`name\? $`), func() string { return "ada" })

	const watch = "VAULT_NAMESPACE=team vault run -watch -env=secret/app -- "
	if out, err := term.Type(t.Context(), watch+"sh program"); err != nil || !strings.Contains(out, "hello ada") {
		t.Fatal(err, out)
	}

	const awaitInterrupt = `sh -c 'trap "echo interrupted; exit" INT; echo waiting; while :; do sleep 1; done'`
	out, err := term.RunUntil(t.Context(), watch+awaitInterrupt, regexp.MustCompile("waiting"), func() {})
	if err != nil || strings.Count(out, "interrupted") != 1 {
		t.Fatal(err, out)
	}
}

func TestRunWatchLeavesTheTokenToAProxy(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("app", map[string]any{"A": "a1"})
	proxy := m.startProxy(`api_proxy { use_auto_auth_token = true }
auto_auth {
  method "token_file" { config = { token_file_path = ".vault-token" } }
}`)

	j := m.background("export HOME=$PWD/other VAULT_NAMESPACE=team VAULT_ADDR=" + proxy + "; " + watchEverySecond +
		`-env=secret/app -- sh -c 'echo $A; exec sleep 1000'`)
	j.await("stdout", "a1\n")
	m.put("app", map[string]any{"A": "a2"})
	j.await("stdout", "a1\na2\n")
}

func TestRunWatchRefusesBadOptions(t *testing.T) {
	t.Parallel()
	startDev(t).runSteps(t, []step{
		{run: asRoot + "vault run -watch-interval=5s -env=secret/a -- true", code: 1, stderr: "{any}add -watch\n"},
		{run: asRoot + "vault run -watch -watch-interval=1ms -env=secret/a -- true", code: 1, stderr: "{any}1s or more\n"},
		{run: asRoot + "echo A=1 >a.env; vault run -watch -env-file=a.env -- true", code: 1, stderr: "{any}leave out -watch\n"},
	})
}
