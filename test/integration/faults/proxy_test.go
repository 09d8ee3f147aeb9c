//go:build faults

package faults

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// proxy forwards TCP connections to a service, and counts steps. A step is what a client sends between two responses,
// so a fault can fall within a login, between two statements, and between a statement and its response.
type proxy struct {
	listener net.Listener
	target   string

	counting sync.Mutex // held while inject runs, so that disarm waits for it
	steps    int
	at       int // the step before which inject runs; 0: none
	inject   func(*connection)

	mu      sync.Mutex
	all     []*connection
	down    bool          // connections are closed
	hung    bool          // connections wait for resume
	held    []*connection // those that wait for resume
	resumed chan struct{}
}

// connection is one client's connection through a proxy.
type connection struct {
	client, service net.Conn
	midStep         atomic.Bool
	hung            atomic.Bool   // this connection alone waits for resume
	loseResponse    atomic.Bool   // the service goes down when it responds
	waiting         atomic.Bool   // the connection has started to wait for resume
	late            atomic.Bool   // the connection has waited for resume
	processed       chan struct{} // closed when the service has responded to what came late, or has hung up
}

func newProxy(t *testing.T, target string) *proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	p := &proxy{listener: listener, target: target, resumed: make(chan struct{})}
	go p.serve()
	t.Cleanup(func() {
		listener.Close()
		p.resume()
		p.disconnect()
	})
	return p
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

func (p *proxy) serve() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		if p.isDown() {
			client.Close()
			continue
		}
		service, err := net.Dial("tcp", p.target)
		if err != nil {
			client.Close()
			continue
		}
		c := &connection{client: client, service: service, processed: make(chan struct{})}
		p.mu.Lock()
		p.all = append(p.all, c)
		p.mu.Unlock()
		go p.forwardRequests(c)
		go p.forwardResponses(c)
	}
}

// forwardRequests passes on the client's close after its data, as a network does.
func (p *proxy) forwardRequests(c *connection) {
	defer c.service.(*net.TCPConn).CloseWrite()
	chunk := make([]byte, 16<<10)
	for {
		n, err := c.client.Read(chunk)
		if err != nil {
			return
		}
		if !c.midStep.Swap(true) {
			p.step(c)
		}
		if p.isDown() {
			c.client.Close()
			return
		}
		if _, err := c.service.Write(chunk[:n]); err != nil {
			return
		}
	}
}

func (p *proxy) forwardResponses(c *connection) {
	processed := sync.OnceFunc(func() { close(c.processed) })
	defer processed()
	defer c.client.Close()
	defer c.service.Close()
	chunk := make([]byte, 16<<10)
	for {
		n, err := c.service.Read(chunk)
		if err != nil {
			if c.waiting.Load() {
				<-p.resumed // the client of a connection that hangs does not see its close either
			}
			return
		}
		if c.loseResponse.Load() && p.set(&p.down) {
			return
		}
		if c.late.Load() {
			processed()
		}
		c.midStep.Store(false)
		_, _ = c.client.Write(chunk[:n]) // the service goes on even if the client has given up
	}
}

func (p *proxy) step(c *connection) {
	p.counting.Lock()
	if p.steps++; p.steps == p.at {
		p.inject(c)
	}
	p.counting.Unlock()

	p.mu.Lock()
	hung := c.hung.Swap(false) || p.hung
	if hung {
		p.held = append(p.held, c)
	}
	p.mu.Unlock()
	if hung {
		c.waiting.Store(true)
		<-p.resumed
		c.late.Store(true)
	}
}

// disconnect closes all connections, so that the engine must log in again.
func (p *proxy) disconnect() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.all {
		c.client.Close()
	}
	p.all = nil
}

// arm counts steps from zero, and has inject run before step at.
func (p *proxy) arm(at int, inject func(*connection)) {
	p.counting.Lock()
	defer p.counting.Unlock()
	p.steps, p.at, p.inject = 0, at, inject
}

// disarm returns the steps since arm.
func (p *proxy) disarm() int {
	p.counting.Lock()
	defer p.counting.Unlock()
	p.at = 0
	return p.steps
}

// set starts a fault, unless resume has ended them all. A step may get its first response only after that.
func (p *proxy) set(state *bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.resumed:
	default:
		*state = true
	}
	return *state
}

func (p *proxy) isDown() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.down
}

// resume ends all faults. It returns the connections whose data now arrives late.
func (p *proxy) resume() []*connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down, p.hung = false, false
	select {
	case <-p.resumed:
	default:
		close(p.resumed)
	}
	return p.held
}
