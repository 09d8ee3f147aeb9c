package vaultclient

import "testing"

func TestServiceNamespace(t *testing.T) {
	for host, want := range map[string]string{
		"vault": "own", "vault.ns": "ns", "vault.ns.svc": "ns", "vault-0.vault-internal.ns.svc.cluster.local.": "ns",
		"vault.ns.example.com": "", "127.0.0.1": "", "[::1]": "",
	} {
		if got := ServiceNamespace("https://"+host+":8200", "own"); got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
}
