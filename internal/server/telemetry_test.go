package server

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Runs the command itself, with the flags and sinks that a Vault user's files have.
func TestServerPushesMetricsAndTakesVaultsFlags(t *testing.T) {
	quiet(t)
	var sinks [2]net.PacketConn
	for i := range sinks {
		var err error
		if sinks[i], err = net.ListenPacket("udp", "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
		defer sinks[i].Close()
	}
	write(t, map[string]string{"c.hcl": `telemetry { statsd_address = "` + sinks[0].LocalAddr().String() + `"
dogstatsd_addr = "` + sinks[1].LocalAddr().String() + `" dogstatsd_tags = ["env:test"] }`})
	t.Setenv("GOGC", "100")
	ctx, stop := context.WithCancel(t.Context())
	var log syncBuffer
	exited, address := make(chan int), freeport.Addr(t)
	go func() {
		exited <- Main(ctx, []string{"-dev", "-dev-no-store-token", "-dev-root-token-id=root", "-config=c.hcl", "-dev-listen-address=" + address,
			"-dev-cluster-json=cluster.json", "-pprof-dump-dir=p", "-exit-on-core-shutdown", "-experiment=events.alpha1", "-tls-skip-verify", "-ca-cert=x"}, io.Discard, &log)
	}()
	host, _ := os.Hostname()
	for i, want := range []string{"vault." + host + ".core.unsealed.", "|g|#env:test,cluster"} {
		sinks[i].SetDeadline(time.Now().Add(time.Minute))
		for packet, n := make([]byte, 2000), 0; !strings.Contains(string(packet[:n]), want); {
			var err error
			if n, _, err = sinks[i].ReadFrom(packet); err != nil {
				t.Errorf("no %s: %v", want, err)
				break
			}
		}
	}
	poll.Until(t, "cluster.json", func() bool { _, err := os.Stat("cluster.json"); return err == nil })
	stop()
	if code := <-exited; code != 0 || !strings.Contains(log.String(), "-ca-cert has no effect") {
		t.Errorf("exit code %d:\n%s", code, log.String())
	}
	var cluster struct {
		Nodes []map[string]string `json:"nodes"`
		Token string              `json:"root_token"`
	}
	text, _ := os.ReadFile("cluster.json")
	if err := json.Unmarshal(text, &cluster); err != nil || cluster.Token != "root" || cluster.Nodes[0]["api_address"] != "http://"+address {
		t.Errorf("%s, %v", text, err)
	}
	if _, err := os.Stat("p/vault-pprof/heap"); err != nil {
		t.Error(err)
	}
}
