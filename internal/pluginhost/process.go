package pluginhost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/go-plugin/runner"
	"google.golang.org/grpc"
)

// exitTimeout bounds the wait for a killed process, which a device driver can keep from exiting.
const exitTimeout = time.Second

// Protocol identifies one kind of plugin.
type Protocol struct {
	CookieKey, CookieValue string
	Versions               []int
	Env                    []string // what the plugin's SDK expects besides the cookie
	Callbacks              bool     // the plugin calls the server
}

// Process is a running plugin.
type Process struct {
	Conn *grpc.ClientConn

	config *plugin.ClientConfig
	broker *plugin.GRPCBroker
	child  child
	dir    string // of the sockets
	kill   context.CancelFunc
	closed chan struct{} // when the process has exited, and its output is read
	stderr stderr
}

// Start runs the plugin and connects to it. ctx bounds only the start. An error may quote the plugin's output.
func Start(ctx context.Context, c Command, protocol Protocol) (*Process, error) {
	if err := c.Verify(); err != nil {
		return nil, err
	}
	if c.Isolated {
		if err := hideFromChildren(); err != nil {
			return nil, fmt.Errorf("hide the server's memory from the plugin: %w", err)
		}
	}

	running, kill := context.WithCancel(context.Background())
	p := &Process{kill: kill, closed: make(chan struct{}), stderr: stderr{log: c.Log}}
	p.child = child{cmd: exec.CommandContext(running, c.Path, c.Args...), exited: make(chan struct{})}
	p.child.cmd.SysProcAttr = processAttributes()
	p.child.cmd.Cancel = p.child.killGroup
	p.configure(c, protocol)

	connected := make(chan error, 1)
	go p.run(running, protocol, connected)
	var err error
	select {
	case err = <-connected:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		p.Kill()
		return nil, p.explain(c.Path, err)
	}
	return p, nil
}

// brokerPlugin extracts the broker from go-plugin, which passes it only to a Plugin.
type brokerPlugin struct{ plugin.NetRPCUnsupportedPlugin }

func (brokerPlugin) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error { return errors.ErrUnsupported }

func (brokerPlugin) GRPCClient(_ context.Context, broker *plugin.GRPCBroker, _ *grpc.ClientConn) (any, error) {
	return broker, nil
}

func (p *Process) configure(c Command, protocol Protocol) {
	versions := map[int]plugin.PluginSet{}
	for _, v := range protocol.Versions {
		versions[v] = plugin.PluginSet{"broker": brokerPlugin{}}
	}

	p.config = &plugin.ClientConfig{
		MagicCookieKey:   protocol.CookieKey,
		MagicCookieValue: protocol.CookieValue,
		VersionedPlugins: versions,
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC},
		RunnerFunc: func(_ hclog.Logger, handshake *exec.Cmd, dir string) (runner.Runner, error) {
			p.dir = dir
			p.child.cmd.Env = slices.Concat(c.Environ(), protocol.Env, handshake.Env) // the last value of a variable wins
			return &p.child, nil
		},
		UnixSocketConfig: &plugin.UnixSocketConfig{TempDir: c.TempDir},
		SkipHostEnv:      true,
		AutoMTLS:         true,
		Logger:           hclog.NewNullLogger(),
		Stderr:           &p.stderr,
		GRPCDialOptions:  []grpc.DialOption{grpc.WithIdleTimeout(0)},
	}
}

// errNoSocketDir marks a start that failed before the command ran.
var errNoSocketDir = errors.New("cannot create a directory for the plugin's socket")

// errSocketPathTooLong marks a start that failed because the plugin could not listen on its socket.
var errSocketPathTooLong = errors.New("the path of its Unix socket is too long")

// go-plugin creates the socket at TEMPDIR/plugin-dirN/pluginN, where each N is a random number of up to ten digits.
const (
	maxSocketPath = len(syscall.RawSockaddrUnix{}.Path) - 1
	maxSocketDir  = maxSocketPath - len("/plugin4294967295")
	maxTempDir    = maxSocketDir - len("/plugin-dir4294967295")
)

// run owns the process until it is killed.
func (p *Process) run(running context.Context, protocol Protocol, connected chan<- error) {
	defer close(p.closed)

	// Linux sends the parent-death signal when the starting thread exits, so this goroutine keeps that thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	client := plugin.NewClient(p.config)
	err := p.connect(client)
	if p.dir == "" { // go-plugin failed before it called RunnerFunc
		err = fmt.Errorf("%w: %w; set plugin_tmpdir to a writable directory", errNoSocketDir, err)
	}

	// With callbacks, a killed server leaves plugin-dirN in plugin_tmpdir. It is safe to delete.
	if !protocol.Callbacks {
		// The connection survives removing the socket file. Nobody else can then connect, and a killed server leaves no file behind.
		os.RemoveAll(p.dir)
	}
	connected <- err

	<-running.Done()
	os.RemoveAll(p.dir)
	client.Kill()
}

func (p *Process) connect(client *plugin.Client) error {
	rpc, err := client.Client()
	if err != nil {
		return err
	}
	broker, err := rpc.Dispense("broker")
	if err != nil {
		return err
	}

	p.Conn = rpc.(*plugin.GRPCClient).Conn
	p.broker = broker.(*plugin.GRPCBroker)
	return rpc.Ping()
}

func (p *Process) explain(path string, err error) error {
	switch {
	case errors.Is(err, errNoSocketDir):
		return err
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return fmt.Errorf("%s did not start: %w", path, err)
	case errors.Is(err, fs.ErrNotExist): // Verify has found the binary itself
		return fmt.Errorf("%s exists but cannot run, because its dynamic loader or interpreter is missing: "+
			"use a system or image with glibc", path)
	}

	reason := p.Stderr()
	mayBeBindError := reason == "" || strings.Contains(reason, "bind: invalid argument")
	// The length is checked only after a failure, because shorter random numbers may still fit.
	if len(p.dir) > maxSocketDir && mayBeBindError {
		return fmt.Errorf("%s did not start: %w in %s; set plugin_tmpdir to a directory whose path has at most %d bytes",
			path, errSocketPathTooLong, filepath.Dir(p.dir), maxTempDir)
	}

	if reason == "" {
		reason, _, _ = strings.Cut(err.Error(), "\n")
	}
	return fmt.Errorf("%s did not start as a plugin of the expected type: %s", path, reason)
}

// Kill kills the plugin and its children.
func (p *Process) Kill() {
	p.kill()
	select {
	case <-p.closed:
	case <-time.After(exitTimeout):
	}
}
