//go:build clients

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// agentLogin has the agent log in once with a method, and gives the token that it wrote. rest is for the vault block.
func agentLogin(t *testing.T, s *server, method, config, rest string) string {
	t.Helper()
	dir := t.TempDir()
	text := fmt.Sprintf("vault {\naddress = %q\n%s\n}\nauto_auth {\nmethod %q { config = {\n%s\n} }\nsink \"file\" { config = { path = %q } }\n}\n",
		s.addr, rest, method, config, filepath.Join(dir, "token"))
	if err := os.WriteFile(filepath.Join(dir, "agent.hcl"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, complaint, code := s.shell(t, "vault agent -exit-after-auth -config="+filepath.Join(dir, "agent.hcl")); code != 0 {
		t.Fatalf("the agent's login by %s: code %d\n%s", method, code, complaint)
	}
	return string(must[[]byte](t)(os.ReadFile(filepath.Join(dir, "token"))))
}

// credentialFile holds what a method of the agent reads.
func credentialFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "credential")
	if err := os.WriteFile(path, []byte(content+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// agentRenews runs the agent with a template that reads credentials with a short lease: it renews that lease, so that the file stays, and revokes it
// when it ends.
func agentRenews(t *testing.T, s *server, root *api.Client, path string) {
	t.Helper()
	dir := t.TempDir()
	out := filepath.Join(dir, "lease")
	text := fmt.Sprintf("vault { address = %q }\nauto_auth {\nmethod \"token_file\" { config = { token_file_path = %q } }\n}\n"+
		"template {\ncontents = \"{{ with secret \\\"%s\\\" }}{{ .LeaseID }}{{ end }}\"\ndestination = %q\n}\n", s.addr, credentialFile(t, "root"), path, out)
	if err := os.WriteFile(filepath.Join(dir, "agent.hcl"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	ended := make(chan int, 1)
	go func() {
		_, _, code := s.shell(t, fmt.Sprintf("vault agent -config=%[1]s/agent.hcl & echo $! >%[1]s/pid; wait", dir))
		ended <- code
	}()
	var first []byte
	poll.Within(t, poll.Timeout, func() (err error) { first, err = os.ReadFile(out); return err })
	poll.Within(t, poll.Timeout, func() error {
		lease, err := root.Sys().Lookup(string(first))
		if err == nil && lease.Data["last_renewal"] == nil {
			err = fmt.Errorf("the lease was not renewed: %v", lease.Data)
		}
		return err
	})
	if now := must[[]byte](t)(os.ReadFile(out)); string(now) != string(first) {
		t.Error("the credentials were replaced, though their lease could be renewed")
	}
	if _, complaint, code := s.shell(t, "kill $(cat "+dir+"/pid)"); code != 0 {
		t.Fatal(complaint)
	}
	if code := <-ended; code != 0 {
		t.Errorf("the agent ended with code %d", code)
	}
}
