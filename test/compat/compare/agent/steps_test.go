package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// step is something that a user does, or waits for.
type step func(*run)

func start(r *run) { r.launch(r.log) }

// once runs the agent with -exit-after-auth.
func once(r *run) {
	r.launch(r.log, "-exit-after-auth")
	exits(r)
}

// exits waits until the agent exits by itself. If it is expected not to, it gets a few seconds after its first output.
func exits(r *run) {
	if r.expected.exit == stillRunning {
		poll.Until(r.t, "the first output", func() bool { return r.read("../log") != "" })
		r.wait(4 * time.Second)
		return
	}
	r.wait(timeout)
}

func stop(r *run) {
	_ = r.process.Process.Signal(syscall.SIGTERM) // it may have exited
	r.wait(timeout)
}

func send(s syscall.Signal) step {
	return func(r *run) { r.check(r.process.Process.Signal(s)) }
}

// reload sends SIGHUP, and waits for the log line about it, in either agent's words.
func reload(r *run) {
	count := func() int {
		log := r.read("../log")
		return strings.Count(log, "reloaded the configuration") + strings.Count(log, "the reloaded configuration is invalid") + strings.Count(log, "reload triggered")
	}
	before := count()
	send(syscall.SIGHUP)(r)
	poll.Until(r.t, "the reload", func() bool { return count() > before })
}

// put writes a secret below KV.
func put(name, data string) step { return post("secret/data/KVID/"+name, `{"data":`+data+`}`) }

// setPassword changes the password in KV/app.
func setPassword(value string) step { return put("app", `{"user":"ada","password":"`+value+`"}`) }

func post(path, body string) step { return func(r *run) { r.post(path, body) } }

func del(path string) step {
	return func(r *run) {
		_, err := r.root.Logical().DeleteWithContext(r.t.Context(), r.expand(path))
		r.check(err)
	}
}

func write(name, file string) step { return func(r *run) { r.write(name, file) } }

func remove(name string) step {
	return func(r *run) { r.check(os.Remove(filepath.Join(r.dir, name))) }
}

func await(name, content string) step {
	return func(r *run) {
		poll.Until(r.t, fmt.Sprintf("%q in %s", content, name), func() bool { return r.read(name) == content })
	}
}

// note waits for a file, and remembers its content.
func note(name string) step {
	return func(r *run) {
		poll.Until(r.t, name, func() bool { r.noted[name] = r.read(name); return r.noted[name] != "" })
	}
}

// awaitChange waits until a file differs from its noted content.
func awaitChange(name string) step {
	return func(r *run) {
		poll.Until(r.t, "a change of "+name, func() bool { now := r.read(name); return now != "" && now != r.noted[name] })
	}
}

// compare records whether a file still has its noted content.
func compare(name string) step {
	return func(r *run) {
		r.record(name + map[bool]string{true: " kept", false: " replaced"}[r.read(name) == r.noted[name]])
	}
}

// pause gives the agent time to do something that it must not do. A slow machine can only make the case pass.
func pause(d time.Duration) step { return func(*run) { time.Sleep(d) } }

// ifOurs runs steps with this project's binary only, in a case that differs.
func ifOurs(steps ...step) step {
	return func(r *run) {
		for _, step := range steps {
			if r.binary != os.Getenv("COMPARE_VAULT") {
				step(r)
			}
		}
	}
}

// awaitExitOf waits until the process whose ID is in a file has exited.
func awaitExitOf(name string) step {
	return func(r *run) {
		poll.Until(r.t, "the exit of "+name, func() bool {
			status, err := os.ReadFile("/proc/" + strings.TrimSpace(r.read(name)) + "/status")
			return r.read(name) != "" && (err != nil || strings.Contains(string(status), "State:\tZ"))
		})
	}
}

// singleUseSecretID replaces the secret ID with one that is valid for one login.
func singleUseSecretID(r *run) {
	r.post("ROLE", `{"secret_id_num_uses":1}`)
	r.credentials("ROLE")
}

// revokeToken revokes the token that the sink has.
func revokeToken(r *run) { r.post("auth/token/revoke", `{"token":"`+r.read("token")+`"}`) }

// killLeftovers records and kills the processes of the script "app" that are still running.
func killLeftovers(r *run) {
	for _, name := range []string{"tmp.one", "tmp.two"} {
		id := strings.TrimSpace(r.read(name))
		if dir, _ := os.Readlink("/proc/" + id + "/cwd"); dir == r.dir {
			r.record(name + " was left")
			pid, err := strconv.Atoi(id)
			r.check(err)
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
	}
}
