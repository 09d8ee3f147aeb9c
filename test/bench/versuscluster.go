package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	appRoleLogin = `{"role_id":"bench","secret_id":"bench-secret"}`
	versusNodes  = 3
)

// versusCluster is three nodes of Strongroom or Vault, with the same configuration and data.
type versusCluster struct {
	*cluster.Cluster
	tls      *tls.Config
	token    string // may read and write secrets
	auditLog string

	disk   *slowDisk      // nil: the machine's own
	relays []net.Listener // of each node's cluster port; nil: none
}

func startVersusCluster(ctx context.Context, p *product, dir string, log io.Writer, r *reviewer) (_ *versusCluster, err error) {
	if err := errors.Join(os.MkdirAll(dir, 0o700), cluster.WriteCertificate(dir, "bench"), evictFromPageCache(p.binary)); err != nil {
		return nil, err
	}

	c := &versusCluster{auditLog: filepath.Join(dir, "audit.log")}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Stop())
		}
	}()
	if err := c.prepareHardware(dir, p.hardware); err != nil {
		return nil, err
	}

	c.Cluster, err = cluster.Start(ctx, dir, cluster.Options{
		Nodes:    versusNodes,
		TLSDir:   dir,
		Patience: p.multiplier,
		Stderr:   log,
		Config:   fmt.Sprintf("audit_directories = [%q]", dir),
		Wrap:     func(i int, command []string) []string { return c.command(i, p.binary, command[1:]) },
	})
	if err != nil {
		return nil, err
	}

	for i, ln := range c.relays {
		go relayWithDelay(ln, c.Nodes[i].ClusterAddr, p.roundTrip) // exits with Stop
	}
	return c, c.initialize(ctx, r)
}

// prepareHardware puts the nodes' data on a slow disk, and opens the ports of their relays, as far as h needs them.
func (c *versusCluster) prepareHardware(dir string, h hardware) (err error) {
	if h.roundTrip > 0 {
		for range versusNodes {
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return err
			}
			c.relays = append(c.relays, ln)
		}
	}
	if h.fsync == 0 {
		return nil
	}

	c.disk, err = mountSlowDisk(filepath.Join(dir, "disk"), h.fsync)
	if err != nil {
		return err
	}
	for i := range versusNodes {
		name := fmt.Sprint("vault-", i) // see cluster.Node.Data
		home, data := filepath.Join(dir, name), filepath.Join(dir, "disk", name)
		if err := errors.Join(os.Mkdir(home, 0o700), os.Mkdir(data, 0o700), os.Symlink(data, filepath.Join(home, "data"))); err != nil {
			return err
		}
	}
	return nil
}

// command returns the command line of node i. If it has a relay, it advertises that to its peers.
func (c *versusCluster) command(i int, binary string, args []string) []string {
	command := append([]string{binary}, args...)
	if c.relays == nil {
		return command
	}
	return append([]string{"env", "VAULT_CLUSTER_ADDR=https://" + c.relays[i].Addr().String()}, command...)
}

// Stop stops the nodes, and then their disk and network.
func (c *versusCluster) Stop() (err error) {
	if c.Cluster != nil {
		err = c.Cluster.Stop()
	}
	for _, ln := range c.relays {
		err = errors.Join(err, ln.Close())
	}
	if c.disk != nil {
		err = errors.Join(err, c.disk.unmount())
	}
	return err
}

// cpuTime returns the sum of all nodes.
func (c *versusCluster) cpuTime() (time.Duration, error) {
	return cpuTime(c.Nodes[0].PID(), c.Nodes[1].PID(), c.Nodes[2].PID())
}

// evictFromPageCache makes a binary start as after a reboot. The kernel maps a freshly linked one in larger pieces, which adds up to 9 MiB to VmRSS.
func evictFromPageCache(binary string) error {
	path, err := exec.LookPath(binary)
	if err != nil {
		return err
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_ = f.Sync() // dirty pages would stay; a read-only file system has none
	return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
}

// initialize unseals all nodes, and stores what the workloads need. It retries, because Vault finishes some steps in the background.
func (c *versusCluster) initialize(ctx context.Context, r *reviewer) error {
	if _, err := c.Init(ctx, 1, 1); err != nil {
		return err
	}
	for _, n := range c.Nodes {
		if err := c.rejoin(ctx, n); err != nil {
			return err
		}
	}
	if err := poll.Wait(ctx, func(ctx context.Context) error { return c.AwaitVoters(ctx, len(c.Nodes)) }); err != nil {
		return err
	}
	client, err := c.Nodes[0].Client(c.Keys.Root)
	if err != nil {
		return err
	}
	c.tls = client.CloneConfig().TLSConfig()
	c.tls.ServerName, c.tls.NextProtos = "127.0.0.1", nil // The load speaks HTTP/1.1.
	writes := []write{
		{"sys/audit/file", map[string]any{"type": "file", "options": map[string]any{"file_path": c.auditLog}}},
		{"sys/mounts/secret", map[string]any{"type": "kv-v2"}},
		{"sys/auth/approle", map[string]any{"type": "approle"}},
		{"sys/auth/kubernetes", map[string]any{"type": "kubernetes"}},
		{"sys/policies/acl/bench", map[string]any{"policy": `path "secret/data/*" { capabilities = ["create", "read", "update"] }`}},
	}
	for _, w := range append(writes, rolesAndSecrets(r)...) {
		if err := poll.Wait(ctx, func(ctx context.Context) error {
			_, err := client.Logical().WriteWithContext(ctx, w.path, w.data)
			return err
		}); err != nil {
			return err
		}
	}
	created, err := client.Auth().Token().CreateWithContext(ctx, &api.TokenCreateRequest{Policies: []string{"bench"}, TTL: "1h"})
	if err != nil {
		return err
	}
	c.token = created.Auth.ClientToken
	return nil
}

// rejoin unseals a node, and waits until it serves requests.
func (c *versusCluster) rejoin(ctx context.Context, n *cluster.Node) error {
	client, err := n.Client(c.Keys.Root)
	if err != nil {
		return err
	}
	return poll.Wait(ctx, func(ctx context.Context) error {
		if err := c.Unseal(ctx, n); err != nil {
			return err
		}
		_, err := client.Auth().Token().LookupSelfWithContext(ctx)
		return err
	})
}

// failover kills the active node, and returns the time until a write through another node succeeds. It then restarts the node.
func (c *versusCluster) failover(ctx context.Context) (time.Duration, error) {
	active, err := c.Leader(ctx)
	if err != nil {
		return 0, err
	}
	start := time.Now()
	active.Kill()
	recovered, err := c.firstWrite(ctx)
	if err != nil {
		return 0, err
	}
	if err := active.Restart(ctx); err != nil {
		return 0, err
	}
	if err := c.rejoin(ctx, active); err != nil {
		return 0, err
	}
	// The restarted node must catch up and become healthy, or the next failover would include that time.
	client, err := active.Client(c.Keys.Root)
	if err != nil {
		return 0, err
	}
	return recovered.Sub(start), poll.Wait(ctx, func(ctx context.Context) error {
		state, err := client.Sys().RaftAutopilotStateWithContext(ctx)
		if err == nil && (state == nil || !state.Healthy || state.FailureTolerance < 1) {
			return errors.New("autopilot does not report a healthy cluster")
		}
		return err
	})
}

// firstWrite starts a write on each running node every 50 ms, and returns the time of the first success.
// The attempts overlap, so a request that hangs on the dead node does not delay the result.
func (c *versusCluster) firstWrite(ctx context.Context) (time.Time, error) {
	var attempts sync.WaitGroup
	defer attempts.Wait()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: c.tls}}
	defer client.CloseIdleConnections()
	succeeded := make(chan time.Time, 1)
	write := func(n *cluster.Node) {
		req, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.Addr+"/v1/secret/data/failover", bytes.NewBufferString(`{"data":{"a":"b"}}`))
		req.Header.Set("X-Vault-Token", c.token)
		if resp, err := client.Do(req); err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK {
			select {
			case succeeded <- time.Now():
			default:
			}
		}
	}
	for {
		for _, n := range c.Nodes {
			if n.Running() {
				attempts.Go(func() { write(n) })
			}
		}
		select {
		case at := <-succeeded:
			return at, nil
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("no write succeeded: %w", ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// checkAudited makes sure that the audit log has grown by at least 500 bytes per request, and empties it.
func (c *versusCluster) checkAudited(requests int) error {
	info, err := os.Stat(c.auditLog)
	if err != nil {
		return err
	}
	if info.Size() < int64(requests)*500 {
		return fmt.Errorf("the audit log has only %d bytes for %d requests", info.Size(), requests)
	}
	return os.Truncate(c.auditLog, 0)
}
