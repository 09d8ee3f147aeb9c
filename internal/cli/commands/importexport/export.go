package importexport

import (
	"context"
	"errors"
	"flag"
	"io"
	"net/http"
	"os"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

func ExportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Synopsis: "Export all data to a file that other tools can read", Activity: "Exporting", Status: cli.StatusAlways,
		Usage: "[options] FILE", Min: 1, Max: 1, Output: cli.Plain,
		Help: `
Exports all of the cluster's data as JSON lines: every version of every secret, and all policies, users, tokens,
keys and leases. The export is not protected by the cluster's own encryption. Instead, the file is encrypted with
the age or PGP public keys that you pass.

    $ {cmd} -age age1… all.age
    $ {cmd} -pgp-key me.asc all.gpg

'{program} operator import' loads the file into a new cluster. The export needs a root token, or
sudo on sys/storage/export.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var recipients, keyFiles cli.List
			f.Var(&recipients, "age", "Encrypt the export with this age public `key` (age1…). May be repeated.")
			f.Var(&keyFiles, "pgp-key", "Encrypt the export with the PGP public key in this `file`. May be repeated.")
			unencrypted := f.Bool("unencrypted", false,
				"Do not encrypt the export. Anyone who can read the file can then read every secret.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if len(recipients)+len(keyFiles) == 0 && !*unencrypted {
					return cli.Usagef("The file would contain every secret in plain text: " +
						"encrypt it with -age or -pgp-key, or confirm with -unencrypted")
				}
				keys, err := keyshare.PGPKeys(keyFiles)
				if err != nil {
					return err
				}

				return cli.SaveFile(c.Args[0], "export", func(file *os.File) error {
					w := io.MultiWriter(file, c.StatusLine.Counter("Exporting", 0))
					body := map[string]any{"age_recipients": recipients, "pgp_keys": keys, "unencrypted": *unencrypted}
					err := receiveExport(ctx, client, w, body)
					return cli.APIError("Error exporting", err)
				})
			}).Action()
		},
	}
}

func receiveExport(ctx context.Context, client *api.Client, w io.Writer, body map[string]any) error {
	cli.PrepareToStream(client)

	req := client.NewRequest(http.MethodPost, "/v1/sys/storage/export")
	if err := req.SetJSONBody(body); err != nil {
		return err
	}
	//lint:ignore SA1019 the client has no other method that can stream this response
	resp, err := client.RawRequestWithContext(ctx, req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if _, err := io.Copy(w, resp.Body); err != nil {
		return errors.Join(errors.New("the export was interrupted, and no file was saved: see the server's log"), err)
	}
	return nil
}
