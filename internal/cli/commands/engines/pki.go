package engines

import (
	"context"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

// PKIGroup returns the CA commands. As in Vault, they exit with 1 on every error, because health-check uses 2 to 6 for its findings.
func PKIGroup() *cli.Command {
	return &cli.Command{
		Name: "pki", Synopsis: "Check and create certificate authorities",
		Help: "Checks PKI mounts, shows which CA signed a certificate, and creates intermediate CAs.",
		Sub:  []*cli.Command{pkiHealthCommand(), pkiIssueCommand(), pkiListCommand(), pkiReissueCommand(), pkiVerifyCommand()},
	}
}

// pkiCertificate is a certificate on the server, with its CA chain.
type pkiCertificate struct {
	*x509.Certificate
	chain []*x509.Certificate
	name  string // set only for an issuer
}

// issuerPath returns MOUNT/issuer/REF, without any /json, /pem or /der suffix. It returns "" for any other path.
func issuerPath(path string) string {
	at := strings.LastIndex(path, "/issuer/")
	if at < 0 {
		return ""
	}

	ref, form, _ := strings.Cut(path[at+len("/issuer/"):], "/")
	if form != "" && form != "json" && form != "pem" && form != "der" {
		return ""
	}
	return path[:at] + "/issuer/" + ref
}

// readPKICertificate reads an issuer, or a path such as MOUNT/cert/SERIAL. Neither needs a permission.
func readPKICertificate(ctx context.Context, client *api.Client, path string) (*pkiCertificate, error) {
	from := path
	if issuer := issuerPath(path); issuer != "" {
		from = issuer + "/json"
	}

	secret, err := client.Logical().ReadWithContext(ctx, from)
	if err != nil {
		return nil, cli.Usagef("Error reading %s: %w", path, err)
	}
	if secret == nil || secret.Data["certificate"] == nil {
		return nil, cli.Usagef("There is no certificate at %s: pass the path of an issuer, such as pki/issuer/default", path)
	}

	certs, err := usertext.Certificates(strings.Join(pemChain(secret), "\n"), usertext.AnyPurpose)
	if err != nil {
		return nil, cli.Usagef("Error reading %s: %w", path, err)
	}
	name, _ := secret.Data["issuer_name"].(string)
	return &pkiCertificate{certs[0], certs, name}, nil
}

// pemChain returns the certificate of a response, followed by its ca_chain, which may repeat it.
func pemChain(secret *api.Secret) []string {
	return append([]string{fmt.Sprint(secret.Data["certificate"])}, cli.Strings(secret.Data["ca_chain"])...)
}

// listIssuers returns the IDs of a mount's issuers, and their names by ID.
func listIssuers(ctx context.Context, client *api.Client, mount string) (ids []string, names map[string]string, err error) {
	data, err := cli.DataOf(client.Logical().ListWithContext(ctx, mount+"/issuers"))
	if err != nil {
		return nil, nil, cli.Usagef("Error listing the issuers of %s: %w", mount, err)
	}

	all, _ := data["key_info"].(map[string]any)
	names = map[string]string{}
	for id, info := range all {
		fields, _ := info.(map[string]any)
		names[id], _ = fields["issuer_name"].(string)
	}
	return cli.SortedKeys(names), names, nil
}
