package provider

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// BenchmarkNode simulates a node start: 500 pods mount a secret concurrently through the provider binary. It reports the time
// until the last pod has the secret, the number of requests to the server per pod, and the provider's memory use.
func BenchmarkNode(b *testing.B) {
	const pods = 500
	w := newTestEnv(b)
	for b.Loop() {
		socket := filepath.Join(socketdir.New(b), "node.sock")
		provider, err := w.servers.Run("provider", exec.Command(filepath.Join(w.servers.BinDir, "vault"), "csi-provider",
			"-endpoint="+socket, "-vault-addr="+w.root.Address(), "-vault-mount=jwt", "-health-addr="))
		if err != nil {
			b.Fatal(err)
		}
		w.driver = connect(b, socket)
		dir := b.TempDir()
		before, began := w.requestCount(b), time.Now()
		var all sync.WaitGroup
		for i := range pods {
			all.Go(func() {
				path := filepath.Join(dir, strconv.Itoa(i))
				if err := os.Mkdir(path, 0o700); err != nil {
					b.Error(err)
				}
				if _, _, err := w.mount(b, path, map[string]string{"objects": `[{objectName: password, secretPath: secret/data/app, secretKey: password}]`}); err != nil {
					b.Error(err)
				}
			})
		}
		all.Wait()
		b.ReportMetric(time.Since(began).Seconds(), "s-until-ready")
		b.ReportMetric(float64(w.requestCount(b)-before)/pods, "requests/pod")
		b.ReportMetric(anonymousMemory(b, provider.PID()), "MiB")
		if err := provider.Stop(); err != nil {
			b.Error(err)
		}
	}
}

var requests = regexp.MustCompile(`(?m)^vault_core_handle(?:_login)?_request_count (\d+)$`)

// requestCount returns the number of requests that the server has handled.
func (w *testEnv) requestCount(b *testing.B) (count int) {
	b.Helper()
	response, err := w.root.Logical().ReadRawWithDataWithContext(b.Context(), "sys/metrics", map[string][]string{"format": {"prometheus"}})
	if err != nil {
		b.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		b.Fatal(err)
	}
	for _, m := range requests.FindAllSubmatch(text, -1) {
		n, _ := strconv.Atoi(string(m[1])) // cannot fail: the regular expression captures only digits
		count += n
	}
	return count
}

// anonymousMemory returns how much of a process's resident memory is not backed by a file, in MiB.
func anonymousMemory(b *testing.B, pid int) float64 {
	b.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		b.Fatal(err)
	}
	m := regexp.MustCompile(`RssAnon:\s+(\d+) kB`).FindSubmatch(status)
	if m == nil {
		b.Fatal("this kernel does not tell the memory of a process")
	}
	kib, _ := strconv.Atoi(string(m[1])) // cannot fail: the regular expression captures only digits
	return float64(kib) / 1024
}
