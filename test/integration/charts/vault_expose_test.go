//go:build integration

package charts

import "testing"

// test/integration/expose runs the result with Traefik.
func TestVaultExpose(t *testing.T) {
	const file, hcl, kit = "server-expose.yaml", `.data.extraconfig-from-values\.hcl`, `.data.recovery-kit\.yaml`
	on := []string{"recommended=true", "server.expose.host=vault.example.com"}
	ranges := with(on, "server.expose.sourceRanges={192.168.1.0/24}")
	refused := func(name string, set []string, text string) behaviour {
		return behaviour{name: name, set: set, file: configFile, fails: text}
	}

	testBehaviours(t, vault, []behaviour{
		{name: "off by default", set: []string{"recommended=true"}, file: file, none: true},
		{name: "never a trial", set: with(on, "server.trial=true"), file: file, none: true},
		{name: "the listener", set: on, file: configFile,
			want: map[string]string{hcl: `*public_address = "https://vault.example.com"*`}},
		{name: "only the active server's public listener", set: on, file: file, kind: "Service",
			want: map[string]string{".spec.selector.vault-active": "true", ".spec.ports": `[{"name":"https","port":8443}]`}},
		{name: "any ready server before 1.30", set: on, args: []string{"--kube-version=1.29.0"}, file: file, kind: "Service",
			want: map[string]string{".spec.selector.vault-active": ""}},
		{name: "a named Secret", set: with(on, "server.expose.secretName=wildcard"), file: file, kind: "IngressRoute",
			want: map[string]string{".spec.tls.secretName": "wildcard"}},
		{name: "an issuer", set: with(on, "server.expose.issuerRef.name=letsencrypt"), file: file, kind: "Certificate",
			want: map[string]string{
				".spec.secretName": "vault-public-tls",
				".spec.dnsNames":   `["vault.example.com"]`,
				".spec.issuerRef":  `{"group":"cert-manager.io","kind":"ClusterIssuer","name":"letsencrypt"}`,
			}},
		{name: "confirmed ranges", set: with(ranges, "server.expose.traefikSeesClients=true"), file: file, kind: "Middleware",
			want: map[string]string{".spec.ipAllowList.sourceRange": `["192.168.1.0/24"]`}},
		{name: "an IPv6 range", set: with(on, "server.expose.traefikSeesClients=true", "server.expose.sourceRanges={2001:db8::/32}"),
			file: file, kind: "Middleware", want: map[string]string{".spec.ipAllowList.sourceRange": `["2001:db8::/32"]`}},
		{name: "a network policy admits Traefik", set: with(on, "server.networkPolicy.enabled=true"), file: "server-network-policy.yaml",
			want: map[string]string{".spec.ingress[1].ports[0].port": "8443"}},
		{name: "a recovery needs no Traefik", set: on, file: configFile,
			want: map[string]string{kit: "*--set recommended=true\n#   helm install*"}},
		{name: "the kit keeps the ranges", set: with(ranges, "server.expose.traefikSeesClients=true"), file: configFile,
			want: map[string]string{kit: `*"sourceRanges":["192.168.1.0/24"]}'*`}},

		refused("unconfirmed ranges", ranges, "traefikSeesClients"),
		refused("ranges without a host", []string{"server.expose.sourceRanges={192.168.1.0/24}"}, "server.expose.host"),
		refused("a misspelt restriction", with(on, "server.expose.sourceRange={192.168.1.0/24}"), "sourceRange"),
		refused("a misspelt issuer", with(on, "server.expose.issuerRef.nam=x"), "nam"),
		refused("an invalid range", with(on, "server.expose.traefikSeesClients=true", "server.expose.sourceRanges={10.0.0.0/33}"), "sourceRanges"),
		refused("a short IPv6 range", with(on, "server.expose.traefikSeesClients=true", "server.expose.sourceRanges={2001:db8/32}"), "sourceRanges"),
		refused("another set-up", on[1:], "recommended=true"),
		refused("a URL", with(on, "server.expose.host=https://vault.example.com"), "host"),
		refused("a shared CA", with(on, "server.tls.source=certManager", "server.tls.issuerRef.name=company"), "own CA"),
		refused("the user's certificate", with(on, "server.tls.source=secret", "server.tls.secretName=mine"), "own CA"),
		refused("the servers' Secret", with(on, "server.expose.secretName=vault-tls"), "server.expose.secretName"),
	})
}
