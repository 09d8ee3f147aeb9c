//go:build faults

package main

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// BenchmarkKVLeaks reports the time and memory of "kv leaks" for 1 GB and 10,000 secrets with three versions each.
// Every secret has a password, a connection string and a host name. One in ten also has a PEM key of 2.4 KB.
//
//	go test -tags faults ./test/bench -run '^$' -bench KVLeaks -benchtime 1x
func BenchmarkKVLeaks(b *testing.B) {
	servers := cluster.NewReady(b, 1)
	defer servers.Stop()
	node := servers.Nodes[0]
	client, err := node.Client(servers.Keys.Root)
	if err != nil {
		b.Fatal(err)
	}

	if err := client.Sys().Mount("secret", &api.MountInput{Type: "kv-v2"}); err != nil {
		b.Fatal(err)
	}
	for range 3 {
		err := recoverCase{engine: "kv-v2", nested: true}.forEachSecret(10000, "data/", func(path string) (*api.Secret, error) {
			return client.Logical().Write(path, map[string]any{"data": leakableData(strings.HasSuffix(path, "0"))})
		})
		if err != nil {
			b.Fatal(err)
		}
	}
	const planted = "planted-at-the-end"
	if _, err := client.KVv2("secret").Put(b.Context(), "planted", map[string]any{"password": planted}); err != nil {
		b.Fatal(err)
	}

	for _, input := range []struct {
		name  string
		block []byte
	}{
		{"nothing", nil},
		{"source", sourceCode(b)},
		{"base64", pem.EncodeToMemory(&pem.Block{Type: "DATA", Bytes: noise(6 << 20)})},
	} {
		b.Run(input.name, func(b *testing.B) {
			var blocks []io.Reader
			for size := 0; size < 1e9 && input.block != nil; size += len(input.block) {
				blocks = append(blocks, bytes.NewReader(input.block))
			}

			cmd := servers.Vault(b.Context(), node, "kv", "leaks", "-")
			cmd.Env = append(cmd.Env, "VAULT_TOKEN="+servers.Keys.Root)
			cmd.Stdin = io.MultiReader(append(blocks, strings.NewReader(planted))...)
			start := time.Now()
			out, err := cmd.CombinedOutput()
			if !strings.Contains(string(out), "secret/planted#password") || !strings.Contains(string(out), "of 10001 secrets") {
				b.Fatalf("%v\n%s", err, out)
			}

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(time.Since(start).Seconds(), "s")
			b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), "CPU-s")
			b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)*1024/1e6, "peak-MB")
		})
	}
}

func noise(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(rand.Uint32())
	}
	return data
}

func leakableData(hasKey bool) map[string]any {
	password := func() string { return base64.RawURLEncoding.EncodeToString(noise(18)) }
	data := map[string]any{
		"host":     "db.example.com",
		"password": password(),
		"url":      fmt.Sprintf("postgres://shop:%s@db.example.com/shop", password()),
	}
	if hasKey {
		data["tls.key"] = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: noise(1750)}))
	}
	return data
}

// sourceCode returns some megabytes of this repository's Go files.
func sourceCode(b *testing.B) (text []byte) {
	files, _ := filepath.Glob("../../internal/*/*/*.go")
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			b.Fatal(err)
		}
		text = append(text, content...)
	}
	return text
}
