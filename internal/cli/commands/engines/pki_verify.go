package engines

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"flag"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func pkiVerifyCommand() *cli.Command {
	return &cli.Command{
		Name: "verify-sign", Synopsis: "Show whether a given CA signed a certificate",
		Usage: "[options] PARENT CHILD", Min: 2, Max: 2, Output: cli.Formatted,
		Help: `
Compares two issuers, or an issuer and a certificate at MOUNT/cert/SERIAL. The command exits with 0 even if a check
fails.

    $ {cmd} pki/issuer/root pki_int/issuer/default

  signature_match  PARENT's key signed CHILD
  subject_match    CHILD names PARENT's subject as its issuer
  key_id_match     CHILD's authority key ID is PARENT's subject key ID
  path_match       PARENT is in CHILD's ca_chain
  trust_match      a client that trusts PARENT accepts CHILD with that chain`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			parent, err := readPKICertificate(ctx, client, cli.CleanPath(c.Args[0]))
			if err != nil {
				return err
			}
			child, err := readPKICertificate(ctx, client, cli.CleanPath(c.Args[1]))
			if err != nil {
				return err
			}

			matches := compareIssuer(parent, child)
			return c.Print(matches, func() string {
				return "issuer:" + cli.CleanPath(c.Args[0]) + "\nissued:" + cli.CleanPath(c.Args[1]) + "\n\n" +
					matchTable("field", "value", matches)
			})
		}),
	}
}

// compareIssuer runs each check of whether parent issued child.
func compareIssuer(parent, child *pkiCertificate) map[string]bool {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	options.Roots.AddCert(parent.Certificate)
	for _, cert := range child.chain {
		options.Intermediates.AddCert(cert)
	}

	_, verifyErr := child.Verify(options)
	return map[string]bool{
		"signature_match": child.CheckSignatureFrom(parent.Certificate) == nil,
		"subject_match":   bytes.Equal(child.RawIssuer, parent.RawSubject),
		"key_id_match":    len(parent.SubjectKeyId) > 0 && bytes.Equal(child.AuthorityKeyId, parent.SubjectKeyId),
		"path_match":      slices.ContainsFunc(child.chain, parent.Equal),
		"trust_match":     verifyErr == nil,
	}
}

func matchTable(left, right string, matches map[string]bool) string {
	rows := []string{cli.Row(left, right)}
	for _, name := range cli.SortedKeys(matches) {
		rows = append(rows, cli.Row(name, matches[name]))
	}
	return cli.Table(rows)
}

func pkiListCommand() *cli.Command {
	return &cli.Command{
		Name: "list-intermediates", Synopsis: "List the issuers that a CA signed",
		Usage: "[options] PARENT [CHILD...]", Min: 1, Max: -1, Output: cli.Formatted,
		Help: `
Shows whether PARENT signed each of the given issuers. Each CHILD argument is one issuer or a whole mount. If you
pass no CHILD, the command searches all PKI mounts, and the token must be able to read sys/mounts.

    $ {cmd} -use_names pki/issuer/root`,
		Setup: func(f *flag.FlagSet) cli.Action {
			required := map[string]*bool{
				"subject_match": f.Bool("subject_match", true,
					"Require that the child's issuer name is PARENT's subject. On by default."),
				"key_id_match": f.Bool("key_id_match", true,
					"Require that the child's authority key ID is PARENT's subject key ID. On by default."),
				"signature_match": f.Bool("direct_sign", true, "Require that PARENT's key signed the child. On by default."),
				"trust_match": f.Bool("indirect_sign", true,
					"Require that the child's certificate is valid for a client that trusts PARENT. On by default."),
				"path_match": f.Bool("path_match", false, "Require that PARENT is in the child's ca_chain."),
			}
			useNames := f.Bool("use_names", false, "Show each issuer by its name, if it has one, instead of by its ID.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				return listIntermediates(ctx, c, client, required, *useNames)
			}).Action()
		},
	}
}

func listIntermediates(ctx context.Context, c *cli.Call, client *api.Client, required map[string]*bool, useNames bool) error {
	parent, err := readPKICertificate(ctx, client, cli.CleanPath(c.Args[0]))
	if err != nil {
		return err
	}
	paths, err := childIssuers(ctx, c, client, useNames)
	if err != nil {
		return err
	}

	signed := map[string]bool{}
	for _, path := range paths {
		child, err := readPKICertificate(ctx, client, path)
		if err != nil {
			return err
		}

		signed[path] = true
		for name, matches := range compareIssuer(parent, child) {
			if *required[name] && !matches {
				signed[path] = false
			}
		}
	}
	return c.Print(signed, func() string { return matchTable("intermediate", "match?", signed) })
}

// childIssuers returns the paths of the issuers that the arguments after PARENT name.
func childIssuers(ctx context.Context, c *cli.Call, client *api.Client, useNames bool) (paths []string, err error) {
	children := c.Args[1:]
	if len(children) == 0 {
		children, err = pkiMounts(ctx, client)
		if err != nil {
			return nil, err
		}
	}

	for _, child := range children {
		child = cli.CleanPath(child)
		if issuerPath(child) != "" {
			paths = append(paths, child)
			continue
		}

		ids, names, err := listIssuers(ctx, client, child)
		if err != nil {
			return nil, err
		}
		namedByUser := len(c.Args) > 1
		if len(ids) == 0 && namedByUser {
			c.Warn("WARNING! " + child + " is not a PKI mount with issuers.")
		}

		for _, ref := range ids {
			if useNames {
				ref = cmp.Or(names[ref], ref)
			}
			paths = append(paths, child+"/issuer/"+ref)
		}
	}
	return paths, nil
}

func pkiMounts(ctx context.Context, client *api.Client) (paths []string, err error) {
	mounts, err := client.Sys().ListMountsWithContext(ctx)
	if err != nil {
		return nil, cli.Usagef("Error listing the mounts (you can pass the mounts as CHILD arguments instead): %w", err)
	}

	for _, path := range cli.SortedKeys(mounts) {
		if mounts[path].Type == "pki" {
			paths = append(paths, strings.TrimSuffix(path, "/"))
		}
	}
	return paths, nil
}
