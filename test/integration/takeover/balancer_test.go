//go:build clients

package takeover

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// balancer is a load balancer, and the only address that clients use. Like the Helm chart's Service, it passes connections to
// all nodes in turn, even to sealed nodes.
type balancer struct {
	url string

	mu         sync.Mutex
	nodes      []*cluster.Node
	next       int
	routed     context.Context // the route method cancels this context to close the open connections
	disconnect context.CancelFunc
}

func startBalancer(t *testing.T, nodes []*cluster.Node) *balancer {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	b := &balancer{url: "https://" + listener.Addr().String(), disconnect: func() {}}
	b.route(nodes)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { b.forward(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		b.route(nil)
		running.Wait()
	})
	return b
}

// route closes all open connections. From then on, the balancer forwards new connections to the given nodes.
func (b *balancer) route(nodes []*cluster.Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.disconnect()
	b.nodes = nodes
	b.routed, b.disconnect = context.WithCancel(context.Background())
}

func (b *balancer) forward(client net.Conn) {
	defer client.Close()
	b.mu.Lock()
	b.next++
	nodes, next, routed := b.nodes, b.next, b.routed
	b.mu.Unlock()
	if len(nodes) == 0 {
		return
	}
	server, err := net.Dial("tcp", strings.TrimPrefix(nodes[next%len(nodes)].Addr, "https://"))
	if err != nil {
		return
	}
	defer server.Close()
	defer context.AfterFunc(routed, func() { server.Close() })()
	go func() { // exits when the client's connection is closed
		_, _ = io.Copy(server, client)
		server.Close()
	}()
	_, _ = io.Copy(client, server)
}
