package pluginhost

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

type Timeouts struct {
	Start time.Duration // for a process to start, and for an instance's setup
	Retry time.Duration // between a failed start and the next one
	Call  time.Duration
	Ping  time.Duration // between two health checks
	Hung  time.Duration // a call that times out after this long restarts its instance; a health check restarts the process
	Drain time.Duration // for the calls of an instance that is stopped
	Close time.Duration // like Drain, when the pool is closed
}

func DefaultTimeouts() Timeouts {
	return Timeouts{
		Start: time.Minute,
		Retry: 5 * time.Second,
		Call:  time.Minute,
		Ping:  10 * time.Second,
		Hung:  20 * time.Second,
		Drain: 10 * time.Second,
		Close: time.Second,
	}
}

// ErrClosed is returned when an instance is used after Close.
var ErrClosed = errors.New("the plugin was stopped, because its mount has changed or this node is no longer active")

// Pool runs the processes of Instances. Instances of a plugin that supports multiplexing share a process.
// Safe for concurrent use.
type Pool struct {
	timeouts Timeouts
	ctx      context.Context // is done when all processes must exit
	cancel   context.CancelFunc

	mu        sync.Mutex
	closed    bool
	instances map[*Instance]bool
	workers   map[*worker]bool
}

type worker struct {
	key     string        // equal for equal commands
	started chan struct{} // closed when the next three are set
	process *Process
	shared  bool
	err     error

	users   int             // under Pool.mu
	retired atomic.Bool     // it gets no new instances
	ctx     context.Context // is done when the process must exit
	kill    context.CancelFunc
	gone    chan struct{} // closed when it has exited
}

func NewPool(t Timeouts) *Pool {
	ctx, cancel := context.WithCancel(context.Background())
	return &Pool{timeouts: t, ctx: ctx, cancel: cancel, instances: map[*Instance]bool{}, workers: map[*worker]bool{}}
}

// Close closes all instances, and waits until their processes have exited.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	instances := p.instances
	p.instances = map[*Instance]bool{}
	p.mu.Unlock()

	forceExit := time.AfterFunc(p.timeouts.Close, p.cancel)
	defer forceExit.Stop()

	var stopped []<-chan struct{}
	for i := range instances {
		stopped = append(stopped, i.Close())
	}
	for _, done := range stopped {
		<-done
	}

	p.cancel()
	p.mu.Lock()
	workers := p.workers
	p.workers = map[*worker]bool{}
	p.mu.Unlock()
	for w := range workers {
		<-w.gone
	}
}

// acquire returns a running process for one more instance. The caller must release it.
func (p *Pool) acquire(c Command, protocol Protocol) (*worker, error) {
	key := fmt.Sprintf("%q %q %q %x %q", c.Path, c.Args, c.Env, c.SHA256, protocol.CookieKey)
	for {
		w, first := p.joinWorker(key)
		if first {
			go p.run(w, c, protocol)
		}

		<-w.started
		if w.err != nil {
			p.release(w)
			return nil, w.err
		}
		if first || w.shared {
			return w, nil
		}
		p.release(w) // it serves only its first instance
	}
}

// joinWorker adds a user to the worker with that key, creating the worker if needed.
func (p *Pool) joinWorker(key string) (w *worker, first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for w := range p.workers {
		if w.key == key && !w.retired.Load() && w.ctx.Err() == nil {
			w.users++
			return w, false
		}
	}

	w = &worker{key: key, users: 1, started: make(chan struct{}), gone: make(chan struct{})}
	w.ctx, w.kill = context.WithCancel(p.ctx)
	p.workers[w] = true
	return w, true
}

func (p *Pool) release(w *worker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.users--
	if w.users == 0 {
		w.kill()
	}
}

// run starts the process of w, and watches it until it exits.
func (p *Pool) run(w *worker, c Command, protocol Protocol) {
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.workers, w)
		close(w.gone)
	}()

	ctx, cancel := context.WithTimeout(w.ctx, p.timeouts.Start)
	w.process, w.err = Start(ctx, c, protocol)
	if w.err == nil {
		defer w.process.Kill()
		w.shared, w.err = multiplexes(ctx, w.process)
	}
	cancel()

	w.retired.Store(!w.shared) // without multiplexing, it serves only its first instance
	close(w.started)
	if w.err != nil {
		return
	}

	go p.watchHealth(w, c)
	select {
	case <-w.ctx.Done():
	case <-w.process.child.exited:
		killed := w.ctx.Err() != nil
		w.kill()
		w.process.Kill() // waits for its last output
		if !killed {
			c.Log.Warn("the plugin exited; it will be restarted when it is needed",
				"status", w.process.child.cmd.ProcessState.String(), "output", w.process.Stderr())
		}
	}
}

// multiplexes asks whether the process can serve several instances.
func multiplexes(ctx context.Context, process *Process) (bool, error) {
	var supported pluginwire.Number
	err := process.Conn.Invoke(ctx, "/pluginutil.multiplexing.PluginMultiplexing/MultiplexingSupport", &pluginwire.Empty{}, &supported)
	if status.Code(err) == codes.Unimplemented {
		return false, nil
	}
	return supported.Value != 0, err
}

// watchHealth kills a process that has stopped responding, or whose connection is lost.
func (p *Pool) watchHealth(w *worker, c Command) {
	for {
		select {
		case <-w.ctx.Done():
			return
		case <-timing.NextTick(p.timeouts.Ping):
		}

		ctx, cancel := context.WithTimeout(w.ctx, p.timeouts.Hung)
		err := w.process.Conn.Invoke(ctx, "/grpc.health.v1.Health/Check", &pluginwire.Text{Value: "plugin"}, &pluginwire.Empty{})
		cancel()
		if err != nil && w.ctx.Err() == nil {
			c.Log.Warn("the plugin is not responding, so it is being killed; it will be restarted when it is needed", "error", err)
			w.kill()
		}
	}
}

// usable reports whether the process takes new calls.
func (w *worker) usable() bool {
	select {
	case <-w.process.child.exited:
		return false
	default:
		return w.ctx.Err() == nil
	}
}
