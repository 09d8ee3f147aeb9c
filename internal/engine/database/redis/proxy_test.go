//go:build services

package redis

import (
	"bytes"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// proxy forwards connections to a real server, and lets a test act just before a command arrives.
type proxy struct {
	port int

	mu      sync.Mutex
	sent    []byte
	trigger string
	action  func()
	closed  chan struct{} // closed when the server has closed the connection that triggered the action
}

func newProxy(t *testing.T, server *redistest.Server) *proxy {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	p := &proxy{port: ln.Addr().(*net.TCPAddr).Port}
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			go p.serve(client, server.Addr())
		}
	}()
	return p
}

// before runs action once, before the next request that contains trigger is forwarded. The returned channel
// is closed when the server is done with that request's connection.
func (p *proxy) before(trigger string, action func()) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trigger, p.action, p.closed = trigger, action, make(chan struct{})
	return p.closed
}

func (p *proxy) saw(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return bytes.Contains(p.sent, []byte(text))
}

func (p *proxy) serve(client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.Copy(client, server) // either side may have closed
		_, _ = io.Copy(io.Discard, server)
	}()
	buf := make([]byte, 64<<10)
	for {
		n, err := client.Read(buf)
		if err != nil {
			break
		}
		if action, closed := p.record(buf[:n]); action != nil {
			defer close(closed)
			action()
		}
		if _, err := server.Write(buf[:n]); err != nil {
			break
		}
	}
	_ = server.(*net.TCPConn).CloseWrite() // the server may have closed it
	<-done
}

func (p *proxy) record(request []byte) (action func(), closed chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent = append(p.sent, request...)
	if bytes.Contains(request, []byte(p.trigger)) {
		action, p.action = p.action, nil
	}
	return action, p.closed
}
