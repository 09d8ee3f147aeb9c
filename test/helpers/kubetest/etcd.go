package kubetest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// etcdArgs returns the command line of one etcd member. The API server connects to member 0.
// Members listen on Unix sockets in the working directory, so they need no ports. etcd requires the ":N" in a URL, and
// makes it part of the socket's name.
func etcdArgs(member, members int) []string {
	var cluster []string
	for i := range members {
		cluster = append(cluster, fmt.Sprintf("etcd%[1]d=unix://peer:%[1]d", i))
	}
	name, client, peer := fmt.Sprint("etcd", member), fmt.Sprint("unix://client:", member), fmt.Sprint("unix://peer:", member)
	args := []string{"etcd", "--name=" + name, "--data-dir=" + name, "--unsafe-no-fsync", "--log-level=warn",
		"--listen-client-urls=" + client, "--advertise-client-urls=" + client,
		"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=" + strings.Join(cluster, ","),
	}
	if members > 1 {
		args = append(args, "--election-timeout=5000") // an election on a busy machine would fail requests
	}
	return args
}

// HACluster is a cluster with one etcd member for each node, like a cluster of K3s servers.
type HACluster struct{ *Cluster }

// LoseEtcdQuorum kills all etcd members but the first.
func (c HACluster) LoseEtcdQuorum() {
	c.stopWhere(func(p *process) bool { return p.name == "etcd" && !slices.Contains(p.cmd.Args, "--name=etcd0") })
}

// StopControlPlane kills etcd and Kubernetes' control plane components. Nodes and their pods keep running.
func (c HACluster) StopControlPlane() {
	c.stopWhere(func(p *process) bool { return p.name == "etcd" || strings.HasPrefix(p.name, "kube-") })
}

// ResetEtcd starts the first etcd member as a cluster of one, with its data. Call it after [HACluster.StopControlPlane].
func (c HACluster) ResetEtcd() error {
	for _, socket := range []string{"client:0", "peer:0"} { // the killed member left them behind
		if err := os.Remove(filepath.Join(c.dir, socket)); err != nil {
			return err
		}
	}
	return c.run(append(etcdArgs(0, 1), "--force-new-cluster"))
}

// StartControlPlane starts the remaining components after [HACluster.ResetEtcd], and waits until the API server is ready.
func (c HACluster) StartControlPlane(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, clusterStartLimit, fmt.Errorf("not ready within %v", clusterStartLimit))
	defer cancel()
	return c.startKubernetes(ctx)
}

func (c HACluster) stopWhere(matches func(*process) bool) {
	for _, p := range c.running {
		if matches(p) {
			p.stop()
		}
	}
	c.running = slices.DeleteFunc(c.running, matches)
}
