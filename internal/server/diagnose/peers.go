package diagnose

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// checkPeers probes the retry_join nodes. The member list is in the database, which only the server may open.
func checkPeers(ctx context.Context, c *server.Config) []result {
	if c.Storage.Type != "raft" {
		return []result{skipped("Cluster", "storage %q supports only a single node", c.Storage.Type)}
	}

	joins := c.Storage.RetryJoin
	peers, clusters := make([]result, len(joins)), make([]string, len(joins))
	var probes sync.WaitGroup
	for i, j := range joins {
		probes.Go(func() { peers[i], clusters[i] = checkPeer(ctx, c, j) })
	}
	probes.Wait()

	out := append(checkClusterAddress(ctx, c), peers...)
	if len(joins) == 0 {
		out = append(out, skipped("retry_join", "the configuration lists no other nodes"))
	}

	knownIDs := slices.DeleteFunc(clusters, func(id string) bool { return id == "" })
	if len(slices.Compact(knownIDs)) > 1 {
		out = append(out, failure("Cluster", "the nodes in retry_join belong to different clusters").
			advise("Correct the addresses in retry_join. Initialize only one node, and let the other nodes join it."))
	}
	return out
}

func checkClusterAddress(ctx context.Context, c *server.Config) []result {
	const name = "cluster_addr"
	l, _ := c.FirstTCP()
	if err := checkLocal(ctx, l.ClusterAddress); err != nil {
		return []result{failure("cluster_address", "cannot listen on %s: %v", l.ClusterAddress, err).
			advise("Set cluster_address to an address of this machine, or to 0.0.0.0.")}
	}

	local := localAddress(l.ClusterAddress)
	if slices.ContainsFunc(c.Listeners, func(o server.Listener) bool { return o.Socket == nil && localAddress(o.Address) == local }) {
		return []result{failure("cluster_address", "%s is also the address of a listener", l.ClusterAddress).
			advise("Use a separate port as the cluster port.")}
	}
	isListening := func(address string) bool { return dial(ctx, address) == nil }
	if isListening(local) && !isListening(localAddress(l.Address)) { // the server itself would listen on both ports
		return []result{failure("cluster_address", "another process listens on %s", l.ClusterAddress).
			advise("Stop that process, or change the port in both the listener's cluster_address and the top-level cluster_addr.")}
	}

	u, _ := url.Parse(c.ClusterAddr) // LoadConfig has checked this URL and those of retry_join
	boundHost, boundPort, _ := net.SplitHostPort(l.ClusterAddress)
	hasRemotePeer := slices.ContainsFunc(c.Storage.RetryJoin, func(j server.RetryJoin) bool {
		peer, _ := url.Parse(j.LeaderAPIAddr)
		return !isLoopback(peer.Hostname())
	})

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	ips, err := net.DefaultResolver.LookupIP(ctx, "ip", u.Hostname())
	if err != nil {
		return []result{warning(name, "%v", err).advise("The other nodes must be able to resolve this name.")}
	}

	isLocalOnly := isLoopback(u.Hostname()) || isLoopback(boundHost)
	switch {
	case ips[0].IsUnspecified(), hasRemotePeer && isLocalOnly:
		return []result{failure(name, "other machines cannot reach this node at %s; its cluster port is bound to %s",
			u.Host, l.ClusterAddress).
			advise("Set cluster_addr and cluster_address to an address that the other nodes can reach.")}
	case u.Port() != boundPort:
		return []result{warning(name, "other nodes connect to %s, but this node listens on port %s", u.Host, boundPort).
			advise("Use the same port in cluster_addr and cluster_address, unless the port is forwarded.")}
	}
	return []result{success(name, "other nodes connect to %s", u.Host)}
}

// checkPeer also returns the peer's cluster ID, if it reports one.
func checkPeer(ctx context.Context, c *server.Config, j server.RetryJoin) (result, string) {
	name := j.LeaderAPIAddr
	config, err := server.JoinTLS(j)
	if err != nil {
		return failure("retry_join "+name, "%v", err).advise("Correct the PEM files of this retry_join block."), ""
	}
	if name == "" {
		return skipped("auto_join", "not checked, because diagnose does not discover pods"), ""
	}

	state, err := readState(ctx, name, config)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return failure(name, "%v", err).advise("Set leader_ca_cert_file to the CA that issued that node's certificate. " +
			"Set leader_tls_servername to a name in the node's certificate."), ""
	}
	if err != nil { // it may not be started yet
		return warning(name, "%v", err).advise("Start that node, or check the address, its scheme and the firewall."), ""
	}

	checks := []result{success("State", "%s", state)}
	if skew := state.skew.Abs(); skew >= doctor.MaxSkew {
		checks = append(checks, warning("Clock", "that node's clock differs from this node's by %s", skew.Round(time.Second)).
			advise(clockAdvice))
	}
	if own := sealType(c); state.Initialized && !state.Migration && state.SealType != own {
		checks = append(checks, warning("Seal", "that node's seal is %q, but this node's is %q", state.SealType, own).
			advise("Give all nodes the same seal blocks, unless you are changing the seals."))
	}
	return section(name, append(checks, checkLeader(ctx, state)...)...), state.ClusterID
}

// checkLeader connects to the cluster port of the leader that a peer names.
func checkLeader(ctx context.Context, peer nodeState) []result {
	if !peer.Initialized || peer.Sealed {
		return nil
	}

	u, err := url.Parse(peer.LeaderCluster)
	if err != nil || u.Host == "" {
		return []result{warning("Leader", "that node does not know of a leader").advise("Start and unseal a majority of the nodes.")}
	}

	if err := dial(ctx, u.Host); err != nil {
		return []result{failure("Leader", "its cluster port is unreachable: %v", err).
			advise("Open the cluster port between all nodes, and check the leader's cluster_addr.")}
	}
	return []result{success("Leader", "its cluster port %s is reachable", u.Host)}
}

// sealType is the type that sys/seal-status reports for a cluster with c's seals.
func sealType(c *server.Config) string {
	enabled := slices.DeleteFunc(slices.Clone(c.Seals), func(s sealconfig.Stanza) bool { return s.Disabled || s.Type == "peer" })
	switch len(enabled) {
	case 0:
		return seal.Shamir
	case 1:
		return enabled[0].Type
	}
	return seal.Multi
}
