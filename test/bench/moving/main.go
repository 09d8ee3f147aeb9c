// Command moving measures the import of a snapshot as OpenBao writes it: KV secrets of version 2 with 10 versions each. It makes the snapshot, starts a server on
// loopback and has it import that. It prints the time on the clock, the processor time of the server and the most memory that it had.
//
//	go run ./test/bench/moving -secrets 100000
//
// It needs Linux, and asserts nothing about time.
package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func main() {
	secrets := flag.Int("secrets", 100_000, "how many secrets the snapshot has, with 10 versions each")
	dir := flag.String("dir", "", "`folder` for the snapshot and the server's data; a temporary one by default")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *dir, *secrets); err != nil {
		fmt.Fprintln(os.Stderr, "moving:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, parent string, secrets int) error {
	dir, err := os.MkdirTemp(parent, "strongroom-moving-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	name := filepath.Join(dir, "old.snap")
	key, err := writeSnapshot(name, secrets)
	if err != nil {
		return err
	}
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	fmt.Printf("snapshot: %d secrets with %d versions each, %d MiB\n", secrets, versions, info.Size()>>20)
	c, err := cluster.Start(ctx, filepath.Join(dir, "server"), cluster.Options{})
	if err != nil {
		return err
	}
	defer c.Stop()
	if err := c.Ready(ctx); err != nil {
		return err
	}
	node := c.Nodes[0]
	before, err := processorTime(node.PID())
	if err != nil {
		return err
	}
	start := time.Now()
	if err := send(ctx, node.Addr, c.Keys.Root, name, key); err != nil {
		return err
	}
	took := time.Since(start)
	after, err := processorTime(node.PID())
	if err != nil {
		return err
	}
	memory, err := status(node.PID(), "VmHWM:")
	if err != nil {
		return err
	}
	fmt.Printf("import: %s on the clock, %s of processor time, at most %s of memory, on %d cores\n", took.Round(time.Second/10), (after - before).Round(time.Second/10), memory, runtime.NumCPU())
	return check(ctx, node.Addr, c.Keys.Root, secrets)
}

// send has the server import the snapshot.
func send(ctx context.Context, addr, token, name string, key []byte) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	var head bytes.Buffer
	form := multipart.NewWriter(&head)
	_ = form.WriteField("key", base64.StdEncoding.EncodeToString(key)) // a Buffer takes all
	if _, err := form.CreateFormFile("snapshot", "old.snap"); err != nil {
		return err
	}
	body := io.MultiReader(&head, file, strings.NewReader("\r\n--"+form.Boundary()+"--\r\n"))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, addr+"/v1/sys/storage/raft/snapshot-import", body)
	if err != nil {
		return err
	}
	req.Header.Set("X-Vault-Token", token)
	req.Header.Set("Content-Type", form.FormDataContentType())
	_, err = responseData(req)
	return err
}

// responseData is the "data" of the answer to req.
func responseData(req *http.Request) (map[string]any, error) {
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	var out struct{ Data map[string]any }
	if err := json.Unmarshal(text, &out); err != nil || resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s: %s", req.URL.Path, resp.Status, text)
	}
	return out.Data, nil
}

// check reads the first and the last secret, in their oldest version.
func check(ctx context.Context, addr, token string, secrets int) error {
	for _, i := range []int{0, secrets - 1} {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, addr+"/v1/secret/data/"+pathOf(i)+"?version=1", nil)
		if err != nil {
			return err
		}
		req.Header.Set("X-Vault-Token", token)
		data, err := responseData(req)
		if err != nil {
			return err
		}
		if got, want := fmt.Sprint(data["data"]), fmt.Sprintf("username:app-%d", i); !strings.Contains(got, want) {
			return fmt.Errorf("%s has %s and not %s", pathOf(i), got, want)
		}
	}
	return nil
}

// processorTime is what a process has used.
func processorTime(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	var user, system int64
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &system); err != nil {
		return 0, err
	}
	return time.Duration(user+system) * 10 * time.Millisecond, nil // in ticks of 1/100 s, on every Linux
}

// status is a line of /proc/PID/status.
func status(pid int, name string) (string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, name); ok {
			return strings.TrimSpace(value), nil
		}
	}
	return "", fmt.Errorf("the process %d has no %s", pid, name)
}
