package operator_test

import (
	"os"
	"os/exec"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// newServerOrVault is newRealServer. If the variable VAULT names a binary of HashiCorp's Vault, it starts that instead.
func newServerOrVault(t *testing.T, p *plane) *realServer {
	t.Helper()
	binary := os.Getenv("VAULT")
	if binary == "" {
		return newRealServer(t, p)
	}
	r := &realServer{address: freeport.Addr(t)}
	server := exec.CommandContext(t.Context(), binary, "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=root", "-dev-listen-address="+r.address)
	server.Env = []string{"HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true"}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	var err error
	if r.root, err = vault.NewClient(&vault.Config{Address: "http://" + r.address}); err != nil {
		t.Fatal(err)
	}
	r.root.SetToken("root")
	poll.Within(t, 3*limit, func() error {
		if _, err := r.root.Logical().ReadWithContext(t.Context(), "sys/mounts/secret"); err != nil {
			return err
		}
		return nil
	})
	if err := r.root.Sys().UnmountWithContext(t.Context(), "secret"); err != nil {
		t.Fatal(err)
	}
	r.configure(t, p)
	return r
}
