//go:build clients

package ssh

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/apt"
)

// keygen generates a key pair with ssh-keygen.
func keygen(t *testing.T, args ...string) (private, public string) {
	t.Helper()
	if err := apt.Install("openssh-client", "", func() bool { _, err := exec.LookPath("ssh-keygen"); return err == nil }); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "key")
	if out, err := exec.CommandContext(t.Context(), "ssh-keygen", append([]string{"-q", "-C", "our authority", "-f", path}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("ssh-keygen: %v\n%s", err, out)
	}
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	return read(path), read(path + ".pub")
}

// A key from ssh-keygen can be imported as the CA, and its public key keeps its comment.
func TestGivenAuthority(t *testing.T) {
	t.Parallel()
	_, other := keygen(t, "-t", "ed25519", "-N", "")
	for _, args := range []string{"-t ed25519", "-t ecdsa -b 384", "-t rsa -b 2048", "-t rsa -b 2048 -m PEM"} {
		m := mount(t)
		private, public := keygen(t, append(strings.Fields(args), "-N", "")...)
		if strings.HasSuffix(args, "PEM") {
			public = strings.TrimSpace(public) // also test a key without a trailing newline, which must read back unchanged
		}
		m.wantInvalid("config/ca", body{"private_key": private, "public_key": other}, "public_key does not match private_key")
		m.wantInvalid("config/ca", body{"private_key": private, "generate_signing_key": true}, "cannot be combined")
		m.write("config/ca", body{"private_key": strings.ReplaceAll(private, "\n", `\n`), "public_key": public})
		if got := m.read("config/ca"); got["public_key"] != public || len(got) != 1 {
			t.Errorf("%s: the authority is %v, not %s", args, got, public)
		}
		resp, err := m.Do(engine.Read, "public_key", nil)
		if err != nil || string(resp.Raw.Body) != strings.TrimSpace(public)+"\n" {
			t.Errorf("%s: the public key is %v, %v", args, resp, err)
		}
		m.write("roles/web", body{"key_type": "ca", "allow_user_certificates": true, "allowed_users": "*"})
		m.certificate(m.write("sign/web", body{"public_key": edKey, "valid_principals": "u"}))
	}
}

// sshd ignores a public key line that does not start with the key type.
func TestBareCAKeyIsPublishedWithItsType(t *testing.T) {
	t.Parallel()
	m := mount(t)
	private, public := keygen(t, "-t", "ed25519", "-N", "")
	key := strings.Fields(public)[1]
	m.write("config/ca", body{"private_key": private, "public_key": key})
	if resp, err := m.Do(engine.Read, "public_key", nil); err != nil || string(resp.Raw.Body) != "ssh-ed25519 "+key+"\n" {
		t.Errorf("the public key is %v, %v", resp, err)
	}
}

func TestAuthorityRefuses(t *testing.T) {
	t.Parallel()
	m := mount(t)
	locked, _ := keygen(t, "-t", "ed25519", "-N", "a passphrase")
	for _, c := range []struct {
		in   body
		want string
	}{
		{body{"generate_signing_key": false}, "private_key is missing"},
		{body{"public_key": edKey}, "private_key is missing"},
		{body{"private_key": "secret"}, "private_key could not be parsed"},
		{body{"private_key": locked}, "private_key has a passphrase"},
		{body{"managed_key_name": "hsm"}, "managed keys are not supported"},
		{body{"key_type": "dsa"}, "unknown key_type"},
		{body{"key_type": "ecdsa-sha2-nistp256", "key_bits": 384}, "omit key_bits"},
	} {
		m.wantInvalid("config/ca", c.in, c.want)
	}
	if _, err := m.Do(engine.Read, "config/ca", nil); err == nil || engine.KindOf(err) != engine.Invalid {
		t.Errorf("an authority that is not there: %v", err)
	}
	m.write("config/ca", body{"key_type": "ssh-ed25519"})
	m.wantInvalid("config/ca", body{"key_type": "ssh-ed25519"}, "keys are already configured")
}
