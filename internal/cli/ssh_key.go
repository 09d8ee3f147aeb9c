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

// loginWithCertificate requests a certificate for the user's key, and logs in with it. The certificate is stored in a temporary
// directory, which is removed when the session ends.
func (s *sshLogin) loginWithCertificate(ctx context.Context, c *call, client *api.Client, target sshTarget) error {
	if err := s.findKeys(); err != nil {
		return err
	}
	content, err := os.ReadFile(s.publicKeyPath)
	if err != nil {
		return usagef("Failed to read the public key: %w", err)
	}
	publicKey, err := usertext.Decode(content)
	if err != nil {
		return usagef("Failed to read the public key: %s: %w", s.publicKeyPath, err)
	}
	secret, err := s.signKey(ctx, client, publicKey, cmp.Or(s.principals, target.user))
	if err != nil {
		return apiError("Error signing "+s.publicKeyPath+" with "+s.mount+"/sign/"+s.role, err)
	}
	if s.noExec {
		return c.printSecret(secret)
	}
	certificate := stringField(secret, "signed_key")
	if certificate == "" {
		return answerf("%s/sign/%s returned no certificate: check that the role has key_type=ca", s.mount, s.role)
	}
	dir, err := os.MkdirTemp("", "vault-ssh-")
	if err != nil {
		return usagef("Failed to create a directory for the certificate: %w", err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "key-cert.pub")
	if err := os.WriteFile(path, []byte(certificate), 0o600); err != nil {
		return usagef("Failed to write the certificate: %w", err)
	}
	options := []string{"-o", "IdentitiesOnly=yes", "-o", "CertificateFile=" + quoteSSHPath(path), "-o", "IdentityFile=" + quoteSSHPath(s.privateKeyPath)}
	if s.hostMount == "" {
		return runSSH(ctx, c, nil, s.executable, append(append(options, s.hostKeyOptions()...), c.args...))
	}
	hosts := filepath.Join(dir, "known_hosts")
	if err := s.writeKnownHosts(ctx, client, hosts); err != nil {
		return err
	}
	options = append(options, "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile="+quoteSSHPath(hosts))
	return runSSH(ctx, c, nil, s.executable, append(options, c.args...))
}

// findKeys fills in the key paths that the user did not set.
func (s *sshLogin) findKeys() error {
	if s.privateKeyPath == "" && s.publicKeyPath != "" {
		s.privateKeyPath = strings.TrimSuffix(s.publicKeyPath, ".pub")
	}
	if s.privateKeyPath == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return usagef("Failed to find your SSH key: %w; use -private-key-path", err)
		}
		for _, name := range []string{"id_rsa", "id_ed25519", "id_ecdsa"} {
			path := filepath.Join(home, ".ssh", name)
			if _, err := os.Stat(path + ".pub"); err == nil {
				s.privateKeyPath = path
				break
			}
		}
		if s.privateKeyPath == "" {
			return usagef("There is no SSH key in %s: create one with ssh-keygen, or use -private-key-path", filepath.Join(home, ".ssh"))
		}
	}
	if s.publicKeyPath == "" {
		s.publicKeyPath = s.privateKeyPath + ".pub"
	}
	return nil
}

// signKey requests a certificate with all the extensions that a session may need. If the role rejects them, it retries with the
// role's default extensions.
func (s *sshLogin) signKey(ctx context.Context, client *api.Client, publicKey, principals string) (*api.Secret, error) {
	extensions := map[string]string{"permit-X11-forwarding": "", "permit-agent-forwarding": "", "permit-port-forwarding": "", "permit-pty": "", "permit-user-rc": ""}
	body := map[string]any{"public_key": publicKey, "valid_principals": principals, "cert_type": "user", "extensions": extensions}
	path := s.mount + "/sign/" + s.role
	secret, err := client.Logical().WriteWithContext(ctx, path, body)
	respErr, ok := errors.AsType[*api.ResponseError](err)
	if ok && respErr.StatusCode == http.StatusBadRequest && strings.Contains(respErr.Error(), "extension") {
		delete(body, "extensions")
		secret, err = client.Logical().WriteWithContext(ctx, path, body)
	}
	return secret, err
}

// writeKnownHosts writes a known_hosts file with one entry: the CA of the engine at -host-key-mount-point.
func (s *sshLogin) writeKnownHosts(ctx context.Context, client *api.Client, path string) error {
	var hosts list
	if err := hosts.Set(s.hostNames); err != nil || strings.ContainsAny(hosts.String(), " \t\r\n") {
		return usagef("-host-key-hostnames must be names separated by commas, not %q", s.hostNames)
	}
	resp, err := client.Logical().ReadRawWithContext(ctx, s.hostMount+"/public_key")
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	defer resp.Body.Close()
	caKey, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
	if err != nil {
		return apiError("Error reading "+s.hostMount+"/public_key", err)
	}
	line := "@cert-authority " + hosts.String() + " " + strings.TrimSpace(string(caKey)) + "\n"
	if err := os.WriteFile(path, []byte(line), 0o600); err != nil {
		return usagef("Failed to write the known_hosts file: %w", err)
	}
	return nil
}

// quoteSSHPath quotes a path for use as the value of an ssh option, in which % and quotes have a special meaning.
func quoteSSHPath(path string) string {
	return `"` + strings.NewReplacer("%", "%%", `\`, `\\`, `"`, `\"`).Replace(path) + `"`
}
