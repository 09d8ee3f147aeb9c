// Package cluster runs Strongroom servers for tests, benchmarks and
// demonstrations, as their users do: real processes of the built program on
// loopback, with configuration files, Raft storage on disk and ports that stay
// the same over restarts. Tests reach them by HTTP, with Vault's own client or
// the command line, never in process.
//
// It needs Linux.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

// startLimit bounds a start that hangs. Three nodes take well under a second.
const startLimit = 30 * time.Second

// Options says how to run a cluster. The zero value is one node.
type Options struct {
	Nodes  int                // 0: one
	Ports  []int              // API ports to prefer, in the order of the nodes; the port after each is for its peers
	Config string             // HCL for every node's configuration file, such as `ui = true`
	Node   func(i int) string // HCL for node i's own; may be nil
	Env    []string           // NAME=value for every server
	Log    string             // level of the servers' logs; "": info
	Stderr io.Writer          // gets the output of go build; nil: os.Stderr
	BinDir string             // with the server's programs; "": what Build makes

	// Listener is HCL for every node's listener block.
	Listener string

	// TLSDir has tls.crt and tls.key, a self-signed certificate that every node serves; "": no TLS.
	TLSDir string

	// Patience is how many seconds a node waits for its leader; 0: the product's default, which a machine that
	// runs other tests besides may exceed.
	Patience int

	// Host is the address of node i, where this process reaches it, and ports are
	// 8200 and 8201; nil: 127.0.0.1 and ports that nobody else has.
	Host func(i int) string
	// Wrap is the command line that runs node i's server, made of the plain one. It
	// must become the server by exec, so that signals reach it; nil: as it is.
	Wrap func(i int, command []string) []string
}

// Cluster is some servers. [Cluster.Stop] ends them.
type Cluster struct {
	Nodes  []*Node
	BinDir string // with the programs strongroom, vault and strongroom-operator
	Logs   string // folder of the nodes' logs
	Keys   *Keys  // set by Init

	processes *Supervisor
	dir       string
	freePorts []func()
}

// Start starts servers that keep all their files in dir, which it creates, and
// returns when each answers. They are not initialised: see [Cluster.Init], or
// [Cluster.Ready] for all at once. ctx bounds the start only.
func Start(ctx context.Context, dir string, options Options) (*Cluster, error) {
	stderr := options.Stderr
	if stderr == nil {
		stderr = os.Stderr
	}
	binDir := options.BinDir
	if binDir == "" {
		var err error
		if binDir, err = Build(ctx, stderr); err != nil {
			return nil, err
		}
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	c := &Cluster{BinDir: binDir, Logs: filepath.Join(dir, "logs"), dir: dir, processes: NewSupervisor()}
	if err := c.start(ctx, options); err != nil {
		c.Stop()
		return nil, fmt.Errorf("cluster: %w", err)
	}
	return c, nil
}

// New starts n servers for a test, uninitialised, in the test's temporary
// folder. They stop when the test is over, and when it failed, the ends of
// their logs go to its log.
func New(t testing.TB, n int) *Cluster {
	t.Helper()
	return NewWith(t, Options{Nodes: n})
}

// NewWith is New with options.
func NewWith(t testing.TB, options Options) *Cluster {
	t.Helper()
	c, err := Start(t.Context(), t.TempDir(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		err := c.Stop()
		if err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Log(c.Tails())
		}
	})
	return c
}

// NewReady is New, and initialises and unseals the servers: one of them is
// active, and stays so on a busy machine.
func NewReady(t testing.TB, n int) *Cluster {
	t.Helper()
	c := NewWith(t, Options{Nodes: n, Patience: 3})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *Cluster) start(ctx context.Context, options Options) error {
	for i := range max(1, options.Nodes) {
		host, port, err := c.place(i, options)
		if err != nil {
			return err
		}
		n := newNode(c, i, host, port, options.Env)
		n.patience = options.Patience
		if options.TLSDir != "" {
			n.tlsDir, n.Addr = options.TLSDir, "https://"+net.JoinHostPort(host, strconv.Itoa(port))
		}
		if options.Wrap != nil {
			n.wrap = func(command []string) []string { return options.Wrap(i, command) }
		}
		c.Nodes = append(c.Nodes, n)
	}
	if err := os.MkdirAll(c.Logs, 0o700); err != nil {
		return err
	}
	for i, n := range c.Nodes {
		extra := options.Config
		if options.Node != nil {
			extra += "\n" + options.Node(i)
		}
		if err := n.configure(options.Log, options.Listener, extra); err != nil {
			return err
		}
		if err := n.launch(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, startLimit, fmt.Errorf("no answer within %v", startLimit))
	defer cancel()
	for _, n := range c.Nodes {
		if err := n.await(ctx); err != nil {
			return err
		}
	}
	return nil
}

// place returns the host and API port of node i. Its cluster port is the next one.
func (c *Cluster) place(i int, options Options) (host string, port int, err error) {
	if options.Host != nil {
		return options.Host(i), 8200, nil
	}
	var preferred []int
	if i < len(options.Ports) {
		preferred = options.Ports[i : i+1]
	}
	port, release, err := freeport.Reserve(preferred...)
	if err == nil {
		c.freePorts = append(c.freePorts, release)
	}
	return "127.0.0.1", port, err
}

// Run starts another program beside the servers, such as an operator, with
// name.log among their logs. Stop it before the cluster, which else kills it.
func (c *Cluster) Run(name string, cmd *exec.Cmd) (*Process, error) {
	return c.processes.Start(cmd, filepath.Join(c.Logs, name+".log"))
}

// Stop ends all servers and waits until they are gone. Their files stay. The
// error names those that did not end as they should. It may be called twice.
func (c *Cluster) Stop() error {
	if c.processes == nil {
		return nil
	}
	errs := make([]error, len(c.Nodes))
	done := make(chan struct{})
	for i, n := range c.Nodes {
		go func() {
			errs[i] = n.Terminate()
			done <- struct{}{}
		}()
	}
	for range c.Nodes {
		<-done
	}
	for _, release := range c.freePorts {
		release()
	}
	c.processes.Close()
	c.processes = nil
	return errors.Join(errs...)
}

// Tails are the ends of the nodes' logs.
func (c *Cluster) Tails() string {
	var b strings.Builder
	for _, n := range c.Nodes {
		fmt.Fprintf(&b, "the end of %s:\n%s\n", n.Log(), n.Tail())
	}
	return b.String()
}

// Vault prepares a command of the command line, called as vault, against a
// node: `c.Vault(ctx, c.Nodes[0], "kv", "get", "secret/a")`. It has a home of
// its own, one for each node, so that a login stays there; nothing else of
// Vault's in the environment reaches it. The caller sets input and output, and
// runs it; it is killed when ctx ends.
func (c *Cluster) Vault(ctx context.Context, n *Node, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(c.BinDir, "vault"), args...)
	cmd.Env = n.Env()
	cmd.Dir = n.home
	return cmd
}
