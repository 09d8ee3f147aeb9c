package pluginhost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

const cookie = "POOL_TEST_PLUGIN"

// TestMain doubles as a plugin that supports multiplexing. Its methods say what they do.
func TestMain(m *testing.M) {
	if os.Getenv(cookie) == "" {
		os.Exit(m.Run())
	}
	serve := func(_ any, stream grpc.ServerStream) error {
		switch method, _ := grpc.MethodFromServerStream(stream); filepath.Base(method) {
		case "Hang":
			select {}
		case "Exit":
			os.Exit(1)
		case "Fail":
			return errors.New("it has failed")
		}
		return stream.SendMsg(&pluginwire.Number{Value: int64(os.Getpid())})
	}
	plugin.Serve(&plugin.ServeConfig{
		MagicCookieKey: cookie, MagicCookieValue: "yes",
		VersionedPlugins: map[int]plugin.PluginSet{1: {"test": noServices{}}},
		GRPCServer: func(options []grpc.ServerOption) *grpc.Server {
			return grpc.NewServer(append(options, grpc.UnknownServiceHandler(serve))...)
		},
	})
}

type noServices struct{ brokerPlugin }

func (noServices) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error { return nil }

// fixture is a pool whose instances run this test's binary.
type fixture struct {
	*Pool
	spec   Spec
	setups atomic.Int32
}

func newFixture(t *testing.T, timeouts Timeouts) *fixture {
	t.Helper()
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	command := Command{Path: self, TempDir: socketdir.New(t), Log: hclog.NewNullLogger()}
	f := &fixture{Pool: NewPool(timeouts)}
	t.Cleanup(f.Close)
	f.spec = Spec{
		Protocol: Protocol{CookieKey: cookie, CookieValue: "yes", Versions: []int{1}},
		Command:  func(context.Context) (Command, error) { return command, nil },
		Setup: func(context.Context, *Attachment) error {
			f.setups.Add(1)
			return nil
		},
	}
	return f
}

// call returns the ID of the process that responded.
func call(ctx context.Context, i *Instance, method string) (int, *CallError) {
	var pid pluginwire.Number
	err := i.Use(ctx, func(a *Attachment) error { return a.Call(ctx, "/test.Plugin/"+method, &pluginwire.Empty{}, &pid) })
	failed, _ := errors.AsType[*CallError](err)
	return int(pid.Value), failed
}

func pidOf(t *testing.T, i *Instance) int {
	t.Helper()
	pid, err := call(t.Context(), i, "PID")
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func awaitExit(t *testing.T, pid int) {
	t.Helper()
	poll.Until(t, fmt.Sprint("the exit of process ", pid), func() bool { return syscall.Kill(pid, 0) != nil })
}

func TestErrorSaysWhetherThePluginResponded(t *testing.T) {
	f := newFixture(t, DefaultTimeouts())
	i := f.Open(f.spec)
	first := pidOf(t, i)
	if _, err := call(t.Context(), i, "Fail"); err == nil || !err.Responded || pidOf(t, i) != first {
		t.Errorf("after an error: %+v", err)
	}
	if _, err := call(t.Context(), i, "Exit"); err == nil || err.Responded || err.NotSent {
		t.Errorf("after a crash: %+v", err)
	}
	if pidOf(t, i) == first || f.setups.Load() != 2 {
		t.Errorf("%d setups after a crash", f.setups.Load())
	}
	<-i.Close()
	if _, err := call(t.Context(), i, "PID"); err == nil || !err.NotSent {
		t.Errorf("after Close: %+v", err)
	}
}

// The process still passes its health checks.
func TestHungCallRestartsOnlyItsInstance(t *testing.T) {
	timeouts := DefaultTimeouts()
	timeouts.Ping, timeouts.Hung, timeouts.Drain = time.Hour, 200*time.Millisecond, 100*time.Millisecond
	f := newFixture(t, timeouts)
	a, b := f.Open(f.spec), f.Open(f.spec)
	first := pidOf(t, a)
	if pidOf(t, b) != first {
		t.Fatal("the instances do not share a process")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := call(ctx, a, "Hang"); err == nil || err.Responded || err.NotSent {
		t.Fatalf("got %+v", err)
	}
	if pidOf(t, a) == first || pidOf(t, b) != first {
		t.Error("only the instance that hung must move to a new process")
	}
	b.Close()
	awaitExit(t, first)
}

func TestCloseDoesNotWaitForAHungCall(t *testing.T) {
	timeouts := DefaultTimeouts()
	timeouts.Call, timeouts.Drain = time.Hour, time.Hour
	f := newFixture(t, timeouts)
	i := f.Open(f.spec)
	pid, entered, result := pidOf(t, i), make(chan struct{}), make(chan error)
	go func() {
		result <- i.Use(t.Context(), func(a *Attachment) error {
			close(entered)
			return a.Call(t.Context(), "/test.Plugin/Hang", &pluginwire.Empty{}, &pluginwire.Empty{})
		})
	}()
	<-entered
	f.Close()
	if <-result == nil {
		t.Error("the call succeeded")
	}
	awaitExit(t, pid)
}

func TestFailedStartIsNotRepeatedForEachCall(t *testing.T) {
	timeouts := DefaultTimeouts()
	timeouts.Retry = time.Hour
	f := newFixture(t, timeouts)
	f.spec.Setup = func(context.Context, *Attachment) error {
		if f.setups.Add(1) == 1 {
			return errors.New("not yet")
		}
		return nil
	}
	i := f.Open(f.spec)
	for range 3 {
		if _, err := call(t.Context(), i, "PID"); err == nil || !err.NotSent {
			t.Fatalf("got %+v", err)
		}
	}
	i.Restart()
	pidOf(t, i)
}

func TestFileRule(t *testing.T) {
	path := filepath.Join(t.TempDir(), "plugin")
	if err := errors.Join(os.WriteFile(path, nil, 0o700), os.Chmod(path, 0o750)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		uid  int
		mode fs.FileMode
		want string
	}{{os.Getuid(), 0o755, ""}, {os.Getuid() + 1, 0, "plugin_file_uid"}, {os.Getuid(), 0o705, "plugin_file_permissions"}} {
		err := Command{Path: path, File: FileRule{UID: &c.uid, Mode: c.mode}}.Verify()
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestIsolatedPluginInheritsOnlyNamedVariables(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://user:password@proxy")
	t.Setenv("NAMED", "a")
	if env := (Command{Isolated: true, Env: []string{"NAMED", "B=c"}}).Environ(); !slices.Equal(env[1:], []string{"NAMED=a", "B=c"}) {
		t.Errorf("got %q", env)
	}
}

func TestTempDirTooLongForASocket(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dirOfLength := func(length int) string {
		dir := socketdir.New(t) + "/"
		dir += strings.Repeat("d", length-len(dir))
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	start := func(tempDir string) error {
		p, err := Start(t.Context(), Command{Path: self, TempDir: tempDir}, Protocol{CookieKey: cookie, CookieValue: "yes", Versions: []int{1}})
		if err == nil {
			p.Kill()
		}
		return err
	}
	long := dirOfLength(100)
	t.Setenv("TMPDIR", long)
	for _, tempDir := range []string{long, ""} {
		if err := start(tempDir); !errors.Is(err, errSocketPathTooLong) || !strings.Contains(err.Error(), long) || !strings.Contains(err.Error(), "plugin_tmpdir") {
			t.Errorf("plugin_tmpdir %q: %v", tempDir, err)
		}
	}
	if err := start(dirOfLength(maxTempDir)); err != nil {
		t.Errorf("the longest directory that the error recommends: %v", err)
	}
}
