package engines

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

func (s *sshLogin) loginWithCertificate(ctx context.Context, c *cli.Call, client *api.Client, target sshTarget) error {
	if err := s.findKeys(); err != nil {
		return err
	}

	content, err := os.ReadFile(s.publicKeyPath)
	if err != nil {
		return cli.Usagef("Failed to read the public key: %w", err)
	}
	publicKey, err := usertext.Decode(content)
	if err != nil {
		return cli.Usagef("Failed to read the public key: %s: %w", s.publicKeyPath, err)
	}

	secret, err := s.signKey(ctx, client, publicKey, cmp.Or(s.principals, target.user))
	if err != nil {
		return cli.APIError("Error signing "+s.publicKeyPath+" with "+s.mount+"/sign/"+s.role, err)
	}
	if secret == nil {
		return cli.Responsef("%s/sign/%s returned no data: check that -mount-point is an SSH engine", s.mount, s.role)
	}
	if s.noExec {
		return c.PrintSecret(secret)
	}

	certificate := cli.StringField(secret, "signed_key")
	if certificate == "" {
		return cli.Responsef("%s/sign/%s returned no certificate: check that the role has key_type=ca", s.mount, s.role)
	}
	path := filepath.Join(s.dir, "key-cert.pub")
	if err := os.WriteFile(path, []byte(certificate), 0o600); err != nil {
		return cli.Usagef("Failed to write the certificate: %w", err)
	}

	options := []string{"-o", "IdentitiesOnly=yes",
		"-o", "CertificateFile=" + quoteSSHPath(path),
		"-o", "IdentityFile=" + quoteSSHPath(s.privateKeyPath)}
	return runSSH(ctx, c, nil, s.executable, slices.Concat(options, s.hostOptions, c.Args))
}

// findKeys fills in the key paths that the user did not set.
func (s *sshLogin) findKeys() error {
	if s.privateKeyPath == "" && s.publicKeyPath != "" {
		s.privateKeyPath = strings.TrimSuffix(s.publicKeyPath, ".pub")
	}

	if s.privateKeyPath == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return cli.Usagef("Failed to find your SSH key: %w; use -private-key-path", err)
		}
		for _, name := range []string{"id_rsa", "id_ed25519", "id_ecdsa"} {
			path := filepath.Join(home, ".ssh", name)
			if _, err := os.Stat(path + ".pub"); err == nil {
				s.privateKeyPath = path
				break
			}
		}
		if s.privateKeyPath == "" {
			return cli.Usagef("There is no SSH key in %s: create one with ssh-keygen, or use -private-key-path", filepath.Join(home, ".ssh"))
		}
	}

	s.publicKeyPath = cmp.Or(s.publicKeyPath, s.privateKeyPath+".pub")
	return nil
}

// signKey requests a certificate with all the extensions that a session may need. If the role rejects them, it retries with the
// role's default extensions.
func (s *sshLogin) signKey(ctx context.Context, client *api.Client, publicKey, principals string) (*api.Secret, error) {
	extensions := map[string]string{
		"permit-X11-forwarding":   "",
		"permit-agent-forwarding": "",
		"permit-port-forwarding":  "",
		"permit-pty":              "",
		"permit-user-rc":          "",
	}
	body := map[string]any{"public_key": publicKey, "valid_principals": principals, "cert_type": "user", "extensions": extensions}
	path := s.mount + "/sign/" + s.role

	secret, err := client.Logical().WriteWithContext(ctx, path, body)
	if e := cli.Explain(err); e.Status == http.StatusBadRequest && e.HasReason("extension") {
		delete(body, "extensions")
		secret, err = client.Logical().WriteWithContext(ctx, path, body)
	}
	return secret, err
}

// quoteSSHPath quotes a path for use as the value of an ssh option, in which % and quotes have a special meaning.
func quoteSSHPath(path string) string {
	return `"` + strings.NewReplacer("%", "%%", `\`, `\\`, `"`, `\"`).Replace(path) + `"`
}
