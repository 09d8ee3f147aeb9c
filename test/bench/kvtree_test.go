//go:build faults

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// BenchmarkKVTree reports the CPU time of the CLI and the server for 10,000 secrets, and its ratio to 1,000: 10 is linear.
//
//	go test -tags faults ./test/bench -run '^$' -bench KVTree -benchtime 1x
func BenchmarkKVTree(b *testing.B) {
	small := measureKVTree(b, 1000)
	large := measureKVTree(b, 10000)

	b.ReportMetric(0, "ns/op")
	for command, cpu := range large {
		b.ReportMetric(cpu.Seconds(), command+"-s")
		b.ReportMetric(cpu.Seconds()/small[command].Seconds(), command+"-ratio")
	}
}

// measureKVTree returns each command's CPU time for n secrets, in folders of ten.
func measureKVTree(b *testing.B, n int) map[string]time.Duration {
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
	err = recoverCase{engine: "kv-v2", nested: true}.forEachSecret(n, "data/", func(path string) (*api.Secret, error) {
		return client.Logical().Write(path, map[string]any{"data": secretData})
	})
	if err != nil {
		b.Fatal(err)
	}

	serverCPU := func() time.Duration {
		cpu, err := cpuTime(node.PID())
		if err != nil {
			b.Fatal(err)
		}
		return cpu
	}

	times := map[string]time.Duration{}
	for _, line := range []string{"list team/", "cp team/ copy/", "diff team/ copy/", "mv copy/ moved/"} {
		command, paths, _ := strings.Cut(line, " ")
		cmd := servers.Vault(b.Context(), node, strings.Fields("kv "+command+" -recursive -mount=secret "+paths)...)
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+servers.Keys.Root)

		before := serverCPU()
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", line, err, out)
		}
		times[command] = serverCPU() - before + cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return times
}
