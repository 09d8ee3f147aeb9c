package admin

import (
	"context"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// startDevServer returns a terminal with the root token of a real server.
func startDevServer(t *testing.T) clitest.Laptop {
	address := freeport.Addr(t)
	args := []string{"-dev", "-dev-no-store-token", "-dev-listen-address=" + address, "-dev-root-token-id=root"}

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { server.Main(ctx, args, io.Discard, io.Discard) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})

	l := clitest.NewLaptop(t).With("VAULT_ADDR=http://"+address, "VAULT_TOKEN=root")
	poll.Until(t, "the server is ready", func() bool { return l.Run("read", "secret/config").Code == 0 })
	return l
}

func TestWhoNamesPeopleAndApplications(t *testing.T) {
	root := startDevServer(t)
	root.Expect(0, "namespace create team")

	for _, namespace := range []string{"", "team"} {
		l := root.With("VAULT_NAMESPACE=" + namespace)
		l.Expect(0, "policy write shop "+l.WriteFile("shop.hcl", `path "kv/*" { capabilities = ["read"] }`))
		for _, line := range []string{
			"secrets enable kv",
			"auth enable -path=staff userpass",
			"auth enable -path=ci approle",
			"auth enable -path=approle jwt",
			"auth enable github",
			"write auth/staff/users/ada password=a-password policies=shop",
			"write auth/ci/role/deploy bind_secret_id=false token_bound_cidrs=127.0.0.1/32 role_id=deploy-id policies=shop",
			"write auth/ci/login role_id=deploy-id",
			"write auth/approle/role/either role_type=jwt user_claim=sub bound_subject=s policies=shop",
			"write auth/github/map/users/default value=shop",
		} {
			l.Expect(0, line)
		}

		piped := l.Expect(0, "policy who kv/a", "\nrole ada (", "\nrole deploy (")
		if strings.Contains(piped, "application") {
			t.Errorf("a pipe got %s", piped)
		}

		const who = `path "sys/access/who" { capabilities = ["read", "sudo"] }` + "\n"
		for rule, kind := range map[string]string{
			``: "role",
			`path "sys/auth" { capabilities = ["read"] }`:     "application",
			`path "auth/ci/role" { capabilities = ["list"] }`: "application",
		} {
			l.Expect(0, "policy write auditor "+l.WriteFile("auditor.hcl", who+rule))
			auditor := l.With("VAULT_TOKEN=" + l.Expect(0, "token create -field=token -policy=auditor"))
			auditor.OutIsTTY = true
			auditor.Expect(0, "policy who kv/a", "\nperson ada (auth/staff/users/ada)", "\n"+kind+" deploy (auth/ci/role/deploy)")
		}

		l.OutIsTTY = true
		l.Expect(0, "policy who kv/a", "\nrole either (", "\nrole default (", "\ntoken from an application's login at auth/ci/ (accessor ")
	}
}
