package checkup

import (
	"net"
	"net/netip"
	"os"
)

// localAddresses returns the IP addresses of this machine, or of this pod and its Kubernetes node.
func localAddresses() (all []netip.Addr) {
	interfaces, _ := net.InterfaceAddrs() // a sandbox may forbid it, which leaves the member's Raft address
	for _, address := range interfaces {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			all = append(all, prefix.Addr())
		}
	}

	if node := addressFromEnv("HOST_IP"); node.IsValid() {
		all = append(all, node)
	}
	return all
}

// addressFromEnv returns the zero Addr unless the variable is an IP address.
func addressFromEnv(name string) netip.Addr {
	address, _ := netip.ParseAddr(os.Getenv(name))
	return address
}
