package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/usertext"
)

// byKey has the user's key signed, and logs in by it. The certificate is in a folder of its own, which goes with the session.
func (s *sshLogin) byKey(ctx context.Context, c *call, client *api.Client, to sshTarget) error {
	if err := s.findKeys(); err != nil {
		return err
	}
	public, err := os.ReadFile(s.public)
	if err != nil {
		return usagef("Failed to read the public key: %w", err)
	}
	text, err := usertext.Decode(public)
	if err != nil {
		return usagef("Failed to read the public key: %s: %w", s.public, err)
	}
	secret, err := s.sign(ctx, client, text, cmp.Or(s.principals, to.user))
	if err != nil {
		return apiError("Error having "+s.public+" signed by "+s.mount+"/sign/"+s.role, err)
	}
	if s.noExec {
		return c.printSecret(secret)
	}
	certificate := textField(secret, "signed_key")
	if certificate == "" {
		return answerf("%s/sign/%s answered no certificate: is the role of type ca?", s.mount, s.role)
	}
	dir, err := os.MkdirTemp("", "vault-ssh-")
	if err != nil {
		return usagef("Failed to make a folder for the certificate: %w", err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "key-cert.pub")
	if err := os.WriteFile(path, []byte(certificate), 0o600); err != nil {
		return usagef("Failed to write the certificate: %w", err)
	}
	options := []string{"-o", "IdentitiesOnly=yes", "-o", "CertificateFile=" + sshPath(path), "-o", "IdentityFile=" + sshPath(s.private)}
	if s.hostMount == "" {
		return runSSH(ctx, c, nil, s.executable, append(append(options, s.checks()...), c.args...))
	}
	hosts := filepath.Join(dir, "known_hosts")
	if err := s.trust(ctx, client, hosts); err != nil {
		return err
	}
	options = append(options, "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile="+sshPath(hosts))
	return runSSH(ctx, c, nil, s.executable, append(options, c.args...))
}

// findKeys fills in the names of the files that were not given.
func (s *sshLogin) findKeys() error {
	if s.private == "" && s.public != "" {
		s.private = strings.TrimSuffix(s.public, ".pub")
	}
	if s.private == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return usagef("Failed to find your SSH key: %w; use -private-key-path", err)
		}
		for _, name := range []string{"id_rsa", "id_ed25519", "id_ecdsa"} {
			path := filepath.Join(home, ".ssh", name)
			if _, err := os.Stat(path + ".pub"); err == nil {
				s.private = path
				break
			}
		}
		if s.private == "" {
			return usagef("There is no SSH key in %s: make one with ssh-keygen, or use -private-key-path", filepath.Join(home, ".ssh"))
		}
	}
	if s.public == "" {
		s.public = s.private + ".pub"
	}
	return nil
}

// sign asks for a certificate with all that a session may need, or else with what the role gives by itself.
func (s *sshLogin) sign(ctx context.Context, client *api.Client, public, principals string) (*api.Secret, error) {
	all := map[string]string{"permit-X11-forwarding": "", "permit-agent-forwarding": "", "permit-port-forwarding": "", "permit-pty": "", "permit-user-rc": ""}
	body := map[string]any{"public_key": public, "valid_principals": principals, "cert_type": "user", "extensions": all}
	path := s.mount + "/sign/" + s.role
	secret, err := client.Logical().WriteWithContext(ctx, path, body)
	refused, answered := errors.AsType[*api.ResponseError](err)
	if answered && refused.StatusCode == http.StatusBadRequest && strings.Contains(refused.Error(), "extension") {
		delete(body, "extensions")
		secret, err = client.Logical().WriteWithContext(ctx, path, body)
	}
	return secret, err
}

// trust writes a known_hosts by which only hosts count whose keys the engine of -host-key-mount-point has signed.
func (s *sshLogin) trust(ctx context.Context, client *api.Client, path string) error {
	var hosts list
	if err := hosts.Set(s.hostNames); err != nil || strings.ContainsAny(hosts.String(), " \t\r\n") {
		return usagef("-host-key-hostnames must be names separated by commas, not %q", s.hostNames)
	}
	resp, err := client.Logical().ReadRawWithContext(ctx, s.hostMount+"/public_key")
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	defer resp.Body.Close()
	authority, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	line := "@cert-authority " + hosts.String() + " " + strings.TrimSpace(string(authority)) + "\n"
	if err := os.WriteFile(path, []byte(line), 0o600); err != nil {
		return usagef("Failed to write the keys of known hosts: %w", err)
	}
	return nil
}

// sshPath is a path as the value of an option of ssh, which takes % and quotes for its own.
func sshPath(path string) string {
	return `"` + strings.NewReplacer("%", "%%", `\`, `\\`, `"`, `\"`).Replace(path) + `"`
}
