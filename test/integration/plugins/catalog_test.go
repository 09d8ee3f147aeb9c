//go:build services

package plugins

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRegisterListAndDeregister(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := newSample(t, "secret")
	listed := func(kind string) bool {
		return slices.Contains(strings.Fields(strings.Trim(s.root.list(t, "sys/plugins/catalog/"+kind), "[]")), p.name)
	}
	refused(t, s.root.tryWrite("sys/mounts/"+p.name, object{"type": p.name}), 400, p.name)

	p.register(t, s)
	info := s.root.read(t, p.catalogPath()).Data
	for key, want := range (object{"name": p.name, "command": p.command, "sha256": p.sha256, "args": p.args, "builtin": false, "version": ""}) {
		equal(t, key, info[key], want)
	}
	equal(t, "listed as a secrets engine", listed("secret"), true)
	equal(t, "listed as an auth method", listed("auth"), false)
	refused(t, s.root.tryWrite("sys/auth/"+p.name, object{"type": p.name}), 400, p.name)
	m := p.mount(t, s.root, nil)
	entry := s.root.read(t, "sys/mounts/"+m).Data
	equal(t, "type", entry["type"], p.name)
	equal(t, "running_sha256", entry["running_sha256"], p.sha256)
	pid := pidOf(t, s.root, m)

	s.root.delete(t, p.catalogPath())
	equal(t, "listed after deregistration", listed("secret"), false)
	equal(t, "process after deregistration", pidOf(t, s.root, m), pid)
	refused(t, s.root.tryWrite("sys/mounts/"+p.name, object{"type": p.name}), 400, p.name)
	s.root.delete(t, sysPath(m))
	awaitExit(t, pid)
}

func TestCatalogNeedsSudo(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := newSample(t, "secret")
	s.install(t, p.binary)
	const policy = `path "sys/plugins/*" { capabilities = ["create", "update", "read", "delete"%s] }`
	refused(t, s.root.withPolicy(t, fmt.Sprintf(policy, ""), nil).tryWrite(p.catalogPath(), p.registration()), 403, "permission denied")
	if !onVault { // its community edition has no namespaces
		refused(t, s.root.newNamespace(t).tryWrite(p.catalogPath(), p.registration()), 0, "")
	}
	equal(t, "starts", p.count(t, "start"), 0)
	s.root.withPolicy(t, fmt.Sprintf(policy, `, "sudo"`), nil).write(t, p.catalogPath(), p.registration())
}

func TestReloadAppliesNewRegistration(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/data/a", object{"value": "kept"})
	old := pidOf(t, s.root, m)
	registration := p.registration()
	registration["env"] = []string{"GENERATION=2"}
	s.root.write(t, p.catalogPath(), registration)
	equal(t, "process before the reload", pidOf(t, s.root, m), old)

	for _, reload := range []struct {
		path string
		data object
	}{
		{"sys/plugins/reload/backend", object{"plugin": p.name}},
		{"sys/plugins/reload/backend", object{"mounts": m}},
		{"sys/plugins/reload/secret/" + p.name, nil},
		{"sys/plugins/reload/unknown/" + p.name, nil},
	} {
		s.root.write(t, reload.path, reload.data)
		pid := pidOf(t, s.root, m)
		if !slices.ContainsFunc(p.events(t, "start"), func(e event) bool { return e.PID == pid && slices.Contains(e.Env, "GENERATION=2") }) || pid == old {
			t.Fatalf("after %v, process %d is not a new one with the new environment", reload, pid)
		}
		awaitExit(t, old)
		equal(t, "value", s.root.read(t, m+"/data/a").Data["value"], "kept")
		old = pid
	}
}

// registerVersion registers the sample plugin under a version, which the plugin also reports.
func (p *sample) registerVersion(t *testing.T, s *server, version string) {
	t.Helper()
	s.install(t, p.binary)
	registration := p.registration()
	registration["version"], registration["args"] = version, append(slices.Clone(p.args), "-version="+version)
	s.root.write(t, p.catalogPath(), registration)
}

func runsVersion(t *testing.T, c client, mount, want string) {
	t.Helper()
	equal(t, "version of the process", c.read(t, mount+"/info").Data["version"], want)
	equal(t, "running_plugin_version", c.read(t, sysPath(mount)).Data["running_plugin_version"], want)
}

func TestVersionsAndTune(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"secret", "auth"} {
		t.Run(kind, func(t *testing.T) {
			s := sharedServer(t)
			p := newSample(t, kind)
			p.registerVersion(t, s, "v1.10.0")
			p.registerVersion(t, s, "v1.9.0")
			newest, older := p.mount(t, s.root, nil), p.mount(t, s.root, object{"plugin_version": "v1.9.0"})
			runsVersion(t, s.root, newest, "v1.10.0")
			runsVersion(t, s.root, older, "v1.9.0")

			s.root.write(t, older+"/data/a", object{"value": "kept"})
			refused(t, s.root.tryWrite(sysPath(older)+"/tune", object{"plugin_version": "v3.0.0"}), 0, "")
			s.root.write(t, sysPath(older)+"/tune", object{"plugin_version": "v1.10.0"})
			equal(t, "plugin_version", s.root.read(t, sysPath(older)).Data["plugin_version"], "v1.10.0")
			runsVersion(t, s.root, older, "v1.9.0")
			p.reload(t, s.root)
			runsVersion(t, s.root, older, "v1.10.0")
			equal(t, "value", s.root.read(t, older+"/data/a").Data["value"], "kept")
		})
	}
}

func TestPinOverridesVersion(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := newSample(t, "secret")
	p.registerVersion(t, s, "v1.0.0")
	p.registerVersion(t, s, "v2.0.0")
	m, pin := p.mount(t, s.root, object{"plugin_version": "v2.0.0"}), "sys/plugins/pins/secret/"+p.name
	runsVersion(t, s.root, m, "v2.0.0")

	refused(t, s.root.tryWrite(pin, object{"version": "v3.0.0"}), 0, "")
	s.root.write(t, pin, object{"version": "v1.0.0"})
	equal(t, "pin", s.root.read(t, pin).Data["version"], "v1.0.0")
	p.reload(t, s.root)
	runsVersion(t, s.root, m, "v1.0.0")
	runsVersion(t, s.root, p.mount(t, s.root, nil), "v1.0.0")
	_, err := s.root.Logical().DeleteWithData(p.catalogPath(), map[string][]string{"version": {"v1.0.0"}})
	refused(t, err, 0, "pin")

	s.root.delete(t, pin)
	p.reload(t, s.root)
	runsVersion(t, s.root, m, "v2.0.0")
}

func TestOnlyRegisteredFileRuns(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p := newSample(t, "secret")
	s.install(t, p.binary)
	dir, outside := s.pluginDirs[0], t.TempDir()
	must(t, p.installIn(outside))
	relative, err := filepath.Rel(dir, filepath.Join(outside, p.command))
	must(t, err)
	must(t, os.Symlink(filepath.Join(outside, p.command), filepath.Join(dir, p.name+"-link")))
	must(t, os.Symlink(outside, filepath.Join(dir, p.name+"-dir")))

	for name, c := range map[string]struct{ key, value, message string }{
		"wrong checksum":       {"sha256", strings.Repeat("0", 64), "checksum"},
		"malformed checksum":   {"sha256", "xyz", "sha256"},
		"no checksum":          {"sha256", "", "sha256"},
		"missing file":         {"command", "missing", "missing"},
		"relative path":        {"command", relative, "directory"},
		"absolute path":        {"command", filepath.Join(outside, p.command), "directory"},
		"link to a file":       {"command", p.name + "-link", "directory"},
		"link to a directory":  {"command", p.name + "-dir/" + p.command, "directory"},
		"malformed version":    {"version", "newest", "version"},
		"malformed variable":   {"env", "NO_VALUE", "env"},
		"the directory itself": {"command", ".", ""},
	} {
		t.Run(name, func(t *testing.T) {
			registration := p.registration()
			registration[c.key] = c.value
			refused(t, s.root.tryWrite(p.catalogPath(), registration), 400, c.message)
		})
	}
	refused(t, s.root.tryWrite("sys/plugins/catalog/secret/kv", p.registration()), 400, "built")
	equal(t, "starts", p.count(t, "start"), 0)
}

func TestReplacedFileDoesNotRun(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p := newSample(t, "secret")
	p.command = p.name // a file of its own
	p.register(t, s)
	m := p.mount(t, s.root, nil)
	s.root.write(t, m+"/data/a", object{"value": "kept"})
	pid, starts := pidOf(t, s.root, m), p.count(t, "start")

	// With one more byte it is still a plugin that would run.
	file := filepath.Join(s.pluginDirs[0], p.command)
	must(t, exec.Command("sh", "-c", `cp "$0" "$0.new" && echo >>"$0.new" && mv "$0.new" "$0"`, file).Run())
	equal(t, "process after the replacement", pidOf(t, s.root, m), pid)
	p.inject(t, fault{Operation: "read", Call: 1})
	refused(t, s.root.tryRead(m+"/data/a"), 0, "")
	awaitExit(t, pid)
	refused(t, s.root.tryRead(m+"/data/a"), 0, "checksum")
	equal(t, "starts", p.count(t, "start"), starts)

	p.binary = readBinary(t, file)
	p.register(t, s)
	p.reload(t, s.root)
	equal(t, "value", s.root.read(t, m+"/data/a").Data["value"], "kept")
}

func TestPluginBlocks(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	secret, auth := newSample(t, "secret"), newSample(t, "auth")
	config := "plugin_auto_register = true\n"
	for _, p := range []*sample{secret, auth} {
		config += fmt.Sprintf(`plugin %q %q {
  command   = %q
  version   = "v1.2.3"
  sha256sum = %q
  args      = [%q, %q, "-version=v1.2.3"]
  env       = ["FROM_BLOCK=yes"]
}
`, p.kind, p.name, p.command, p.sha256, p.args[0], p.args[1])
	}
	s := newServer(t, serverOptions{config: config, plugins: []binary{secret.binary}})
	for _, p := range []*sample{secret, auth} {
		runsVersion(t, s.root, p.mount(t, s.root, nil), "v1.2.3")
		if env := p.events(t, "start")[0].Env; !slices.Contains(env, "FROM_BLOCK=yes") {
			t.Errorf("the environment lacks the block's variable: %q", env)
		}
	}
}
