//go:build faults

// Package memory_test holds a server to its limit of memory while clients send it all that they can.
package memory_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	limit   = 512 << 20 // the default of max_memory
	largest = 32 << 20  // the default of max_request_size
	clients = 64        // half of their bodies would take twice the limit
)

// TestLargestBodies has 64 clients send the largest body at once, half of them without a valid token. The server may take
// 512 MiB, by its control group too where there is one, and goes on serving small requests.
func TestLargestBodies(t *testing.T) {
	group := capped(t)
	c := cluster.NewWith(t, cluster.Options{Wrap: func(_ int, command []string) []string { return within(group, command) }})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	server := c.Nodes[0]
	send := func(path, token string, body io.Reader, size int64) (int, error) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.Addr+"/v1/"+path, body)
		if err != nil {
			return 0, err
		}
		r.ContentLength = size
		r.Header.Set("X-Vault-Token", token)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			return 0, err
		}
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		return response.StatusCode, err
	}
	small := func() {
		t.Helper()
		const body = `{"policy":"path \"a\" { capabilities = [\"read\"] }"}`
		began := time.Now()
		if code, err := send("sys/policies/acl/small", c.Keys.Root, strings.NewReader(body), int64(len(body))); code != http.StatusNoContent {
			t.Errorf("a small request: %d, %v", code, err)
		}
		if took := time.Since(began); took > 20*time.Second {
			t.Errorf("a small request took %v", took)
		}
	}
	small()

	text := body()
	var sent sync.WaitGroup
	codes := make(chan int, clients)
	for i := range clients {
		sent.Go(func() {
			token := c.Keys.Root
			if i%2 == 1 {
				token = "x"
			}
			code, _ := send("sys/policies/acl/large", token, strings.NewReader(text), int64(len(text))) // who is refused may lose the connection
			codes <- code
		})
	}
	over := make(chan struct{})
	go func() { sent.Wait(); close(over) }()
	for served := 0; ; served++ {
		small()
		select {
		case <-over:
			close(codes)
			answers := map[int]int{}
			for code := range codes {
				answers[code]++
			}
			peak := highest(t, server)
			t.Logf("%d MiB at the most; %d small requests were served meanwhile; answers: %v", peak>>20, served, answers)
			if peak > limit {
				t.Errorf("the server took %d MiB of %d", peak>>20, limit>>20)
			}
			if answers[http.StatusOK] != clients/2 { // with a warning about the parameter
				t.Errorf("of %d large requests with a valid token %d were served", clients/2, answers[http.StatusOK])
			}
			return
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// body is a policy with a parameter that is passed over, and as large as a body may be.
func body() string {
	var b strings.Builder
	b.WriteString(`{"policy":"path \"a\" { capabilities = [\"read\"] }","more":[""`)
	element := `,"` + strings.Repeat("m", 100<<10) + `"`
	for b.Len()+len(element)+2 <= largest {
		b.WriteString(element)
	}
	b.WriteString("]}")
	return b.String()
}

// highest is the most memory that the server ever had resident, in bytes.
func highest(t *testing.T, n *cluster.Node) (bytes int) {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	if _, err := fmt.Sscan(rest, &bytes); err != nil {
		t.Fatalf("no VmHWM in %s", status)
	}
	return bytes << 10
}

// within is a command that runs in a control group; "": in none.
func within(group string, command []string) []string {
	if group == "" {
		return command
	}
	return append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(group, "cgroup.procs")}, command...)
}

// capped is a new control group that may take as much memory as the server; "" where this process can make none.
func capped(t *testing.T) string {
	t.Helper()
	for root, file := range map[string]string{"/sys/fs/cgroup/memory": "memory.limit_in_bytes", "/sys/fs/cgroup": "memory.max"} {
		if _, err := os.Stat(filepath.Join(root, "cgroup.procs")); err != nil {
			continue
		}
		group, err := os.MkdirTemp(root, "strongroom-test-")
		if err != nil {
			continue
		}
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			// The group is busy until the kernel has seen the server's exit.
			if err := poll.Wait(ctx, func(context.Context) error { return os.Remove(group) }); err != nil {
				t.Log(err)
			}
		})
		if err := os.WriteFile(filepath.Join(group, file), fmt.Append(nil, limit), 0); err == nil {
			return group
		}
	}
	t.Log("no control group for memory can be made here: only what the server takes is looked at")
	return ""
}
