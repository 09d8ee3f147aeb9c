//go:build services

package plugins

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// sample is one registration of testdata/sample, with its own outside world.
type sample struct {
	binary
	kind string // "secret" or "auth"
	name string // in the catalog
	dir  string
	args []string
}

var names atomic.Int32

// uniqueName returns a name that no other test uses on the shared server.
func uniqueName(prefix string) string { return fmt.Sprint(prefix, "-", names.Add(1)) }

// newSample prepares the sample plugin, and registers nothing.
func newSample(t *testing.T, kind string, args ...string) *sample {
	t.Helper()
	p := &sample{binary: buildTestdata(t, "sample"), kind: kind, name: uniqueName("sample")}
	p.dir = filepath.Join(sharedDir, p.name) // the plugin may outlive the test
	must(t, os.MkdirAll(filepath.Join(p.dir, "users"), 0o700))
	p.args = append([]string{"-dir=" + p.dir, fmt.Sprint("-auth=", kind == "auth")}, args...)
	return p
}

// mountSample registers the sample plugin and mounts it. It returns the path of the mount.
func mountSample(t *testing.T, s *server, kind string, args ...string) (*sample, string) {
	t.Helper()
	p := newSample(t, kind, args...)
	p.register(t, s)
	return p, p.mount(t, s.root, nil)
}

func (p *sample) catalogPath() string { return "sys/plugins/catalog/" + p.kind + "/" + p.name }

func (p *sample) registration() object {
	return object{"command": p.command, "sha256": p.sha256, "args": p.args}
}

func (p *sample) register(t *testing.T, s *server) {
	t.Helper()
	s.install(t, p.binary)
	s.root.write(t, p.catalogPath(), p.registration())
}

// mount enables the plugin at a new path, and returns the path: "m-1" or "auth/m-1".
func (p *sample) mount(t *testing.T, c client, config object) string {
	t.Helper()
	path := uniqueName("m")
	if p.kind == "auth" {
		path = "auth/" + path
	}
	c.write(t, sysPath(path), object{"type": p.name, "config": config})
	return path
}

// sysPath returns the path that enables and disables a mount.
func sysPath(mount string) string {
	if strings.HasPrefix(mount, "auth/") {
		return "sys/" + mount
	}
	return "sys/mounts/" + mount
}

func (p *sample) reload(t *testing.T, c client) {
	t.Helper()
	c.write(t, "sys/plugins/reload/backend", object{"plugin": p.name})
}

// pidOf returns the ID of the process that serves a mount.
func pidOf(t *testing.T, c client, mount string) int {
	t.Helper()
	pid, err := c.read(t, mount+"/info").Data["pid"].(json.Number).Int64()
	must(t, err)
	return int(pid)
}

// awaitExit waits until a process has exited.
func awaitExit(t *testing.T, pid int) {
	t.Helper()
	poll.Until(t, fmt.Sprint("process ", pid, " exits"), func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err != nil || bytes.Contains(stat, []byte(") Z ")) // in a container, nobody may reap an orphan
	})
}

// awaitMount waits until a mount responds.
func awaitMount(t *testing.T, c client, mount string) {
	t.Helper()
	poll.Until(t, mount+" responds", func() bool {
		info, err := c.Logical().Read(mount + "/info")
		return err == nil && info != nil
	})
}

// event is something that the plugin has recorded.
type event struct {
	Kind, Operation, Path, User string
	PID                         int
	Env                         []string
	Config                      map[string]string
	Request                     object
}

// log returns everything that the plugin has recorded.
func (p *sample) log(t *testing.T) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, "events"))
	if !errors.Is(err, fs.ErrNotExist) {
		must(t, err)
	}
	return text[:bytes.LastIndexByte(text, '\n')+1]
}

// events returns the events of one kind. A kind such as "request read" also selects the operation.
func (p *sample) events(t *testing.T, kind string) (found []event) {
	t.Helper()
	for line := range bytes.Lines(p.log(t)) {
		var e event
		must(t, json.Unmarshal(line, &e))
		if e.Kind == kind || e.Kind+" "+e.Operation == kind {
			found = append(found, e)
		}
	}
	return found
}

func (p *sample) count(t *testing.T, kind string) int {
	t.Helper()
	return len(p.events(t, kind))
}

// requests returns the requests for one path of the mount, without those that the server sends by itself.
func (p *sample) requests(t *testing.T, path string) []event {
	t.Helper()
	return slices.DeleteFunc(p.events(t, "request"), func(e event) bool {
		return e.Path != path || slices.Contains([]string{"alias-lookahead", "resolve-role", "revoke"}, e.Operation)
	})
}

// users returns the credentials that exist in the outside world, sorted.
func (p *sample) users(t *testing.T) (users []string) {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(p.dir, "users"))
	must(t, err)
	for _, file := range files {
		users = append(users, file.Name())
	}
	return users
}

// fault makes the next request with that operation exit, or wait for release, at one of its storage calls.
type fault struct {
	Operation   string
	Call        int
	After, Wait bool
}

func (p *sample) inject(t *testing.T, f fault) {
	t.Helper()
	text, err := json.Marshal(f)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(p.dir, "fault.new"), text, 0o600))
	must(t, os.Rename(filepath.Join(p.dir, "fault.new"), filepath.Join(p.dir, "fault")))
}

// hold starts a request, and returns when it waits at a storage call. finish lets it continue, and returns its error.
func (p *sample) hold(t *testing.T, f fault, request func() error) (finish func() error) {
	t.Helper()
	f.Wait = true
	before := p.count(t, "fault")
	p.inject(t, f)
	result := make(chan error, 1)
	go func() { result <- request() }()
	poll.Until(t, "the request waits", func() bool { return p.count(t, "fault") > before })
	return func() error {
		must(t, os.WriteFile(filepath.Join(p.dir, "release"), nil, 0o600))
		return <-result
	}
}
