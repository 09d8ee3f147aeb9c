package doctor

import (
	"cmp"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// placement says whether a bucket would survive the cluster, from best to worst.
type placement int

const (
	outside placement = iota
	unclear
	inside
)

// location is a placement, with its evidence as a sentence.
type location struct {
	placement placement
	reason    string
}

var (
	hostedProvider = regexp.MustCompile(`(^|\.)s3(\.dualstack)?([.-][a-z0-9-]+)?\.amazonaws\.com$` +
		`|\.r2\.cloudflarestorage\.com$|\.backblazeb2\.com$`)
	// publicName is strict, because many top-level domains are also likely namespaces, such as "storage".
	publicName = regexp.MustCompile(`\..+\.(com|net|org)$`)

	serviceName            = regexp.MustCompile(`\.svc$|\.(svc|pod)\.cluster\.`)
	serviceNameInAnyDomain = regexp.MustCompile(`\..+\.(svc|pod)(\.|$)`)

	// VPNs, transparent proxies and pod networks use these ranges, which are neither private nor on the internet.
	reservedRanges = []netip.Prefix{
		netip.MustParsePrefix("100.64.0.0/10"),
		netip.MustParsePrefix("198.18.0.0/15"),
		netip.MustParsePrefix("240.0.0.0/4"),
	}
)

// hostOf returns the host of an address or URL, in lower case and without a final dot.
func hostOf(address string) string {
	if !strings.Contains(address, "://") {
		address = "//" + address
	}

	u, err := url.Parse(strings.ToLower(address))
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(u.Hostname(), ".")
}

// locate judges a bucket by the addresses at which it has responded, so it needs no DNS query.
// The owner's confirmation takes precedence, because even a Service or a node may forward to another site.
func (f Facts) locate(s Schedule) location {
	host := hostOf(s.Endpoint)
	switch {
	case s.Bucket == "":
		return location{placement: inside}
	case s.ConfirmedOffsite:
		return location{outside, "You have confirmed that it is off-site."}
	case serviceName.MatchString(host):
		return location{inside, "It is a Kubernetes Service or pod."}
	}

	if address, err := netip.ParseAddr(host); err == nil {
		return f.locateAddress(address.Unmap().WithZone(""))
	}

	found := f.locatePeers(host, s.Peers)
	isHosted := s.Endpoint == "" || hostedProvider.MatchString(host)
	isRedirected := found.placement == inside || slices.ContainsFunc(s.Peers, f.mayBeServiceAddress)
	hasServiceName := !strings.Contains(host, ".") || serviceNameInAnyDomain.MatchString(host)
	mayBeService := f.Namespace != "" && hasServiceName
	switch {
	case isHosted && !isRedirected: // a VPC endpoint has a private address
		return location{outside, "A storage provider hosts it."}
	case !mayBeService:
		return found
	case found.placement == outside:
		return location{unclear, "Its name may be that of a Kubernetes Service."}
	}
	return location{inside, "It is a Kubernetes Service or pod."}
}

// locatePeers returns the worst location of a host's addresses. The zero address stands for a proxy.
func (f Facts) locatePeers(host string, peers []netip.Addr) location {
	var all []location
	for _, peer := range peers {
		switch {
		case peer.IsLoopback() && host != "localhost":
			all = append(all, location{unclear, "Its name leads to the server's own machine."})
		case f.mayBeServiceAddress(peer) && strings.Count(host, ".") == 1: // SERVICE.NAMESPACE
			all = append(all, location{inside, "It has the name and address of a Kubernetes Service."})
		case peer.IsValid():
			all = append(all, f.locateAddress(peer))
		case publicName.MatchString(host) && !f.isMemberHost(host):
			all = append(all, location{outside, "Its name is public, but a proxy hides where it leads."})
		default:
			all = append(all, location{unclear, "A proxy hides where its name leads."})
		}
	}

	if len(all) == 0 {
		return location{unclear, "It has not responded yet."}
	}
	return slices.MaxFunc(all, func(a, b location) int { return cmp.Compare(a.placement, b.placement) })
}

func (f Facts) locateAddress(address netip.Addr) location {
	if address.IsLoopback() {
		if f.Namespace != "" {
			return location{unclear, "Its address is in the server's own pod."}
		}
		return location{outside, "Its address is loopback, so it is off-site only if that is a tunnel, which was not checked."}
	}

	var members []netip.Addr
	for _, m := range f.Members {
		if m.Local != nil {
			members = append(members, m.Local.Addresses...)
		}
	}
	isNeighbor := slices.ContainsFunc(members, func(member netip.Addr) bool { return sameNetwork(address, member, 24, 56) })

	subject := "Its address " + address.String()
	switch {
	case slices.Contains(members, address) || f.isMemberHost(address.String()):
		return location{inside, subject + " belongs to a node of this cluster."}
	case f.mayBeServiceAddress(address):
		return location{unclear, subject + " may be that of a Kubernetes Service."}
	case !isPublic(address):
		return location{unclear, subject + " is private."}
	case isNeighbor:
		return location{unclear, subject + " is in the same network as a node."}
	}
	return location{outside, "Its address is public, but what serves it was not checked."}
}

// mayBeServiceAddress assumes the size of K3s' Service range, because a pod knows only the API's address.
func (f Facts) mayBeServiceAddress(address netip.Addr) bool {
	return sameNetwork(address, f.KubernetesService, 16, 108)
}

func (f Facts) isMemberHost(host string) bool {
	return slices.ContainsFunc(f.Members, func(m Member) bool { return hostOf(m.Address) == host || hostOf(m.APIAddr) == host })
}

func isPublic(address netip.Addr) bool {
	isReserved := slices.ContainsFunc(reservedRanges, func(p netip.Prefix) bool { return p.Contains(address) })
	return address.IsGlobalUnicast() && !address.IsPrivate() && !isReserved
}

// sameNetwork compares the leading bits of two IPv4 or IPv6 addresses.
func sameNetwork(a, b netip.Addr, bits4, bits6 int) bool {
	if a.Is4() {
		return netip.PrefixFrom(a, bits4).Contains(b)
	}
	return netip.PrefixFrom(a, bits6).Contains(b)
}
