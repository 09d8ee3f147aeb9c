//go:build faults

package main

import (
	"bytes"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

var recoverSecrets = flag.Int("secrets", 300, "number of secrets in BenchmarkRecover's smaller folder")

// recoverCase is one use of "vault recover -recursive".
type recoverCase struct {
	name, engine string
	nested       bool // each folder has ten entries
	disabled     bool // the secrets were lost with their mount
	search       bool // a dry run that searches two scheduled snapshots
}

// BenchmarkRecover reports the CPU time for ten times the secrets, as a ratio: 10 is linear.
//
//	go test -tags faults ./test/bench -run '^$' -bench Recover -benchtime 1x
func BenchmarkRecover(b *testing.B) {
	for _, c := range []recoverCase{
		{name: "v1-flat", engine: "kv"},
		{name: "v1-nested", engine: "kv", nested: true},
		{name: "v2-flat", engine: "kv-v2"},
		{name: "v2-nested", engine: "kv-v2", nested: true},
		{name: "disabled-mount", engine: "kv-v2", disabled: true},
		{name: "search", engine: "kv-v2", search: true},
	} {
		b.Run(c.name, func(b *testing.B) {
			smallCLI, smallServer := c.measure(b, *recoverSecrets)
			cli, server := c.measure(b, 10**recoverSecrets)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(cli.Seconds(), "cli-s")
			b.ReportMetric(server.Seconds(), "server-s")
			b.ReportMetric(cli.Seconds()/smallCLI.Seconds(), "cli-ratio")
			b.ReportMetric(server.Seconds()/smallServer.Seconds(), "server-ratio")
		})
	}
}

// measure returns the CPU time to recover n secrets on a new server.
func (c recoverCase) measure(b *testing.B, n int) (cli, server time.Duration) {
	check := func(err error) {
		if b.Helper(); err != nil {
			b.Fatal(err)
		}
	}
	servers := cluster.NewReady(b, 1)
	defer servers.Stop()
	node := servers.Nodes[0]
	client, err := node.Client(servers.Keys.Root)
	check(err)
	vault := func(line string) (string, time.Duration) {
		cmd := servers.Vault(b.Context(), node, strings.Fields(line)...)
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+servers.Keys.Root)
		out, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%s: %v\n%s", line, err, out)
		}
		return string(bytes.TrimSpace(out)), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	vault("secrets enable -path=secret " + c.engine)
	check(c.forEachSecret(n, "data/", func(path string) (*api.Secret, error) {
		return client.Logical().Write(path, map[string]any{"data": secretData})
	}))
	option := "-dry-run"
	if c.search {
		vault("write sys/storage/raft/snapshot-auto/config/disk interval=24h retain=2 storage_type=local path_prefix=" + b.TempDir())
		vault("operator raft snapshot backup")
	} else {
		file := filepath.Join(b.TempDir(), "saved.snap")
		vault("operator raft snapshot save " + file)
		id, _ := vault("operator raft snapshot load -field=snapshot_id " + file)
		option = "-snapshot-id=" + id
	}
	if c.disabled {
		vault("secrets disable secret")
		vault("secrets enable -path=secret " + c.engine)
	} else {
		check(c.forEachSecret(n, "metadata/", client.Logical().Delete))
	}
	before, err := cpuTime(node.PID())
	check(err)
	out, cli := vault("recover -recursive " + option + " secret/team")
	after, err := cpuTime(node.PID())
	check(err)
	if !strings.Contains(out, fmt.Sprint(n, " created,")) {
		b.Fatalf("want %d secrets created:\n%s", n, out)
	}
	return cli, after - before
}

// forEachSecret sends a request for each of n secrets. KV version 1 has no section in its paths.
func (c recoverCase) forEachSecret(n int, section string, send func(path string) (*api.Secret, error)) error {
	if c.engine == "kv" {
		section = ""
	}
	var requests errgroup.Group
	requests.SetLimit(32)
	for i := range n {
		name := fmt.Sprintf("%06d", i)
		if c.nested {
			name = strings.Join(strings.Split(name, ""), "/")
		}
		requests.Go(func() error {
			_, err := send("secret/" + section + "team/" + name)
			return err
		})
	}
	return requests.Wait()
}
