package kubetest

import (
	"net/netip"
	"os"
	"strconv"
)

// issuer is the `iss` of service-account tokens, as kubeadm sets it.
const issuer = "https://kubernetes.default.svc.cluster.local"

// site is where a control plane lives.
type site struct {
	ip       string // where the API server listens
	port     int
	services string   // CIDR of the Services' addresses
	enter    []string // command line that enters its network namespace; none for the machine's own
	nodes    bool     // whether there are nodes
	kine     string   // path of Kine's binary, if it replaces etcd
}

// firstService is the address of the Service of the API itself.
func (s site) firstService() string {
	return netip.MustParsePrefix(s.services).Masked().Addr().Next().String()
}

func (s site) apiServerArgs() []string {
	args := []string{"kube-apiserver", "--etcd-servers=unix://client:0",
		"--bind-address=" + s.ip, "--advertise-address=" + s.ip, "--secure-port=" + strconv.Itoa(s.port),
		"--service-cluster-ip-range=" + s.services,
		"--tls-cert-file=pki/apiserver.crt", "--tls-private-key-file=pki/apiserver.key", "--client-ca-file=pki/ca.crt",
		"--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction", "--allow-privileged",
		"--service-account-issuer=" + issuer, "--service-account-key-file=pki/service-account.pub",
		"--service-account-signing-key-file=pki/service-account.key",
		"--service-account-extend-token-expiration=false", // a token lives as long as asked for, not a year
	}
	if s.kine == "" {
		// Streaming lists need progress notifications, which conda-forge's etcd lacks. Without this, some watches fail.
		args = append(args, "--feature-gates=WatchList=false")
	}
	if interval := os.Getenv(CompactionVariable); interval != "" {
		args = append(args, "--etcd-compaction-interval="+interval)
	}
	if !s.nodes {
		return append(args, "--endpoint-reconciler-type=none") // a loopback address is not a valid endpoint
	}
	return append(args,
		"--kubelet-client-certificate=pki/kubelet-client.crt", "--kubelet-client-key=pki/kubelet-client.key",
		"--kubelet-certificate-authority=pki/ca.crt", "--kubelet-preferred-address-types=InternalIP",
		"--enable-aggregator-routing", // webhooks are called at their pods: there is no kube-proxy here
	)
}

func schedulerArgs() []string {
	return []string{"kube-scheduler", "--kubeconfig=scheduler.kubeconfig", "--secure-port=0", "--leader-elect=false"}
}

func (s site) controllerManagerArgs() []string {
	args := []string{"kube-controller-manager", "--kubeconfig=controller-manager.kubeconfig", "--secure-port=0", "--leader-elect=false",
		"--service-account-private-key-file=pki/service-account.key", "--root-ca-file=pki/ca.crt", "--kube-api-qps=500", "--kube-api-burst=500",
	}
	if !s.nodes {
		return append(args, "--controllers=serviceaccount,serviceaccount-token,root-ca-cert-publisher,namespace,clusterrole-aggregation,garbagecollector")
	}
	// Detect a dead node in seconds. The kubelet's configuration matches this.
	return append(args, "--node-monitor-period=1s", "--node-monitor-grace-period=10s")
}
