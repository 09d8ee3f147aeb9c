//go:build pods

package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const applicationSection = "Add an application"

func applicationManifest(t *testing.T) string {
	t.Helper()
	blocks, err := markdown.Parse(readFile(t, installPath))
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range blocks {
		if b.Section == applicationSection && b.Lang == "yaml" {
			return b.Text
		}
	}
	t.Fatalf("the section %q has no manifest", applicationSection)
	return ""
}

// deployApplication applies the page's manifest in its own namespace, and in one that must be refused.
func deployApplication(t *testing.T, p *pods) {
	t.Helper()
	for _, namespace := range []string{"shop", "sho"} {
		p.restricted(t, namespace)
		p.pipe(t, strings.Replace(applicationManifest(t), "namespace: shop", "namespace: "+namespace, 1), "apply", "-f", "-")
	}

	p.condition(t, "shop", "db", "Valid", poll.Timeout)
	if got := p.secret(t, "shop", "db")["password"]; got != "correct-horse" {
		t.Errorf("the application's password is %q", got)
	}

	t.Log(p.condition(t, "sho", "db", "PermissionDenied", poll.Timeout))
	if _, found := p.ask(t, "/api/v1/namespaces/sho/secrets/db"); found {
		t.Error("another namespace got the application's Secret")
	}
}

// connectTrusting connects to the first server as a client that trusts only ca.
func connectTrusting(t *testing.T, p *pods, ca string) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	address := p.kubectl(t, "get", "pod", "-n", "vault", "vault-0", "-o", "jsonpath={.status.podIP}:8200")

	conn, err := tls.Dial("tcp", address, &tls.Config{RootCAs: roots, ServerName: "vault.vault"})
	if err != nil {
		t.Fatalf("a client with the old ca.crt cannot connect: %v", err)
	}
	conn.Close()
}
