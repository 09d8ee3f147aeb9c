package engines

import (
	"bytes"
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// intermediate is an intermediate CA that pki issue or reissue creates.
type intermediate struct {
	parent, mount string
	keySource     string
	name          string
	data          map[string]any
}

func (i *intermediate) registerFlags(f *flag.FlagSet) {
	f.StringVar(&i.keySource, "type", "internal", "`Source` of the key: \"internal\" (the default) generates a key, "+
		"\"existing\" uses the key that key_ref names, and \"kms\" uses a Vault managed key.")
	cli.Offer(f, "type", "internal", "existing")
	f.StringVar(&i.name, "issuer_name", "", "`Name` of the new issuer.")
}

func pkiIssueCommand() *cli.Command {
	return &cli.Command{
		Name: "issue", Synopsis: "Create an intermediate CA",
		Usage: "[options] PARENT CHILD_MOUNT K=V...", Min: 3, Max: -1, Output: cli.Fielded,
		Help: `
Generates a key and a CSR in CHILD_MOUNT, and signs the CSR with the issuer PARENT. The command then imports the
certificate with its chain, and prints the new issuer. The K=V arguments are parameters for intermediate/generate
and sign-intermediate.

    $ {cmd} -issuer_name=web pki/issuer/root pki_int common_name="Web CA" key_type=ec ttl=43800h`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var i intermediate
			i.registerFlags(f)

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) (err error) {
				i.parent, i.mount = cli.CleanPath(c.Args[0]), cli.CleanPath(c.Args[1])
				i.data, err = c.Data(2)
				if err != nil {
					return err
				}
				return i.create(ctx, c, client)
			}).Action()
		},
	}
}

// check catches errors that would leave a half-created CA. It returns the parent's certificate.
func (i *intermediate) check(ctx context.Context, client *api.Client) (*pkiCertificate, error) {
	if !slices.Contains([]string{"internal", "existing", "kms"}, i.keySource) {
		return nil, cli.Usagef("-type must be internal, existing or kms. This command cannot export the private key; "+
			"for that, write to %s/intermediate/generate/exported", i.mount)
	}
	if issuerPath(i.parent) == "" {
		return nil, cli.Usagef("PARENT must be an issuer, such as pki/issuer/default, not %q", i.parent)
	}

	i.parent = issuerPath(i.parent)
	if name, ok := i.data["issuer_name"].(string); ok {
		i.name = cmp.Or(i.name, name)
	}

	_, names, err := listIssuers(ctx, client, i.mount)
	if err != nil {
		return nil, err
	}
	if i.name != "" && slices.Contains(slices.Collect(maps.Values(names)), i.name) {
		return nil, cli.Usagef("%s already has an issuer named %s: choose another -issuer_name", i.mount, i.name)
	}

	return readPKICertificate(ctx, client, i.parent)
}

// splitParams divides the parameters between the generate and sign requests. Only sign gets unknown ones, so a typo causes one warning.
func (i *intermediate) splitParams() (generate, sign map[string]any) {
	keyOnly := strings.Fields("key_type key_bits key_name key_ref managed_key_name managed_key_id add_basic_constraints")
	both := strings.Fields(`common_name alt_names ip_sans uri_sans other_sans exclude_cn_from_sans serial_number key_usage
		ou organization country locality province street_address postal_code`)

	generate, sign = map[string]any{}, map[string]any{}
	for name, value := range i.data {
		if slices.Contains(keyOnly, name) || slices.Contains(both, name) {
			generate[name] = value
		}
		if !slices.Contains(keyOnly, name) && name != "format" && name != "issuer_name" { // the import needs PEM
			sign[name] = value
		}
	}
	return generate, sign
}

func (i *intermediate) create(ctx context.Context, c *cli.Call, client *api.Client) error {
	parent, err := i.check(ctx, client)
	if err != nil {
		return err
	}

	generate, sign := i.splitParams()
	csr, err := writeForData(ctx, client, i.mount+"/intermediate/generate/"+i.keySource, generate)
	if err != nil {
		return cli.Usagef("Error generating a CSR in %s: %w", i.mount, err)
	}

	sign["csr"] = csr.Data["csr"]
	signed, err := writeForData(ctx, client, i.parent+"/sign-intermediate", sign)
	if err != nil {
		if i.keySource == "existing" {
			return cli.Usagef("Error signing with %s: %w", i.parent, err)
		}
		return cli.Usagef("Error signing with %s: %w\n\nThe new key %s/key/%v is unused. "+
			"Delete it, or try again with -type=existing and key_ref=<key ID> to reuse it.", i.parent, err, i.mount, csr.Data["key_id"])
	}
	c.Warnings(signed.Warnings)

	chain := pemChain(signed)
	cert, parentChain := chain[0], chain[1:]
	id, err := i.importIssuer(ctx, client, cert)
	if err != nil {
		return cli.Usagef("Error importing into %s: %w\n\nThe parent CA has already signed the certificate below. "+
			"Write it to %[1]s/intermediate/set-signed, or revoke it:\n%[3]s", i.mount, err, cert)
	}

	if err := i.rename(ctx, client, id, i.name); err != nil {
		return cli.Usagef("Error naming the new issuer: %w\n\nThe issuer is available at %s/issuer/%s. "+
			"To finish, set its issuer_name with a patch request, and import the parent CA's chain.", err, i.mount, id)
	}
	if err := i.importChain(ctx, client, parent, parentChain); err != nil {
		return cli.Usagef("Error importing the parent's chain: %w\n\nThe new issuer is available at %s/issuer/%s. "+
			"Write the chain to %[2]s/issuers/import/cert.", err, i.mount, id)
	}

	issuer, err := client.Logical().ReadWithContext(ctx, i.mount+"/issuer/"+id)
	if err != nil || issuer == nil {
		return cli.Usagef("Created %s/issuer/%s, but cannot read it: %w", i.mount, id, cmp.Or(err, errNoData))
	}
	return c.PrintSecret(issuer)
}

var errNoData = errors.New("the response has no data")

func writeForData(ctx context.Context, client *api.Client, path string, data map[string]any) (*api.Secret, error) {
	secret, err := client.Logical().WriteWithContext(ctx, path, data)
	if err != nil {
		return secret, err
	}
	if secret == nil || secret.Data == nil {
		return secret, errNoData
	}
	return secret, nil
}

// importIssuer imports one certificate, and returns the issuer's ID, or "" if the issuer already existed.
func (i *intermediate) importIssuer(ctx context.Context, client *api.Client, cert string) (string, error) {
	secret, err := writeForData(ctx, client, i.mount+"/issuers/import/cert", map[string]any{"pem_bundle": cert})
	if err != nil {
		return "", err
	}
	if ids, _ := secret.Data["imported_issuers"].([]any); len(ids) > 0 {
		return fmt.Sprint(ids[0]), nil
	}
	return "", nil
}

func (i *intermediate) rename(ctx context.Context, client *api.Client, id, name string) error {
	if id == "" || name == "" {
		return nil
	}
	_, err := client.Logical().JSONMergePatch(ctx, i.mount+"/issuer/"+id, map[string]any{"issuer_name": name})
	return err
}

// importChain imports the CAs above the new issuer. The parent keeps its name if it can.
func (i *intermediate) importChain(ctx context.Context, client *api.Client, parent *pkiCertificate, chain []string) error {
	for _, cert := range chain {
		id, err := i.importIssuer(ctx, client, cert)
		if err != nil {
			return err
		}
		if block, _ := pem.Decode([]byte(cert)); block != nil && bytes.Equal(block.Bytes, parent.Raw) {
			_ = i.rename(ctx, client, id, parent.name) // the name may be taken, and nothing depends on it
		}
	}
	return nil
}
