package metrics

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestStatsdLines(t *testing.T) {
	for dog, want := range map[bool][]string{
		false: {"vault.quota.a_1_c_x_y:3|c", "vault.request:1.96608|ms", "vault.node1.lag.c1:0|g", "vault.node1.lag.c1:-2|g"},
		true:  {"vault.quota:3|c|#env:test,name:a:1_c_x_y", "vault.request:1.96608|ms|#env:test", "vault.lag:-2|g|#env:test,cluster:c1"},
	} {
		r := New(Options{Tags: []string{"env:test"}, StatsdHost: "node1", Filter: []string{"-vault.runtime"}})
		e := newStatsdEncoder(r, Sink{Dog: dog})
		quota := r.Counter("quota", Label{"name", "a:1|c\nx,y"})
		quota.Add(5)
		r.Summary("request").Observe(time.Hour)
		e.takeChanges()
		quota.Add(3)
		r.Summary("request").Observe(2 * time.Millisecond)
		r.Gauge("lag", -2, Label{"cluster", "c1"})
		if got := append(e.takeChanges(), e.gauges()...); !slices.Equal(got, want) {
			t.Errorf("got  %q\nwant %q", got, want)
		}
		if again := e.takeChanges(); again != nil {
			t.Errorf("sent twice: %q", again)
		}
	}
}

func TestStatsdSamplesABusyTimer(t *testing.T) {
	r := New(Options{})
	for i := range 6000 {
		d := time.Millisecond
		if i%10 == 0 {
			d = time.Second
		}
		r.Summary("request").Observe(d)
	}
	lines, slow := newStatsdEncoder(r, Sink{}).takeChanges(), 0
	for _, line := range lines {
		value, rate, _ := strings.Cut(strings.TrimPrefix(line, "vault.request:"), "|ms|@")
		if rate != "0.033333333" {
			t.Fatalf("each line stands for 30 samples: %s", line)
		}
		if ms, _ := strconv.ParseFloat(value, 64); ms > 500 {
			slow++
		}
	}
	if len(lines) != 200 || slow != 20 {
		t.Errorf("%d lines, %d of them slow; want 200 and 20", len(lines), slow)
	}
}

// A dead sink is reported, and the others still get everything, up to the last request.
func TestPushReachesEverySink(t *testing.T) {
	t.Chdir(t.TempDir())
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	sinks := []Sink{{Network: "unixgram", Address: "dead"}, {Network: "tcp", Address: tcp.Addr().String()}}
	var received []io.Reader
	for network, address := range map[string]string{"udp": "127.0.0.1:0", "unixgram": "dog"} {
		conn, err := net.ListenPacket(network, address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		sinks, received = append(sinks, Sink{Network: network, Address: conn.LocalAddr().String()}), append(received, conn.(io.Reader))
	}
	r := New(Options{Sinks: sinks})
	r.Counter("requests").Add(7)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	warnings := make(chan error, len(sinks))
	r.Push(ctx, func(err error) { warnings <- err })
	if len(warnings) != 1 || !strings.Contains((<-warnings).Error(), "cannot send metrics to dead") {
		t.Fatal("want one warning, about the dead sink")
	}
	stream, err := tcp.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	for _, from := range append(received, stream) {
		if line, err := bufio.NewReader(from).ReadString('\n'); line != "vault.requests:7|c\n" {
			t.Errorf("got %q, %v", line, err)
		}
	}
}
