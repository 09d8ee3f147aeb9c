package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func LeaseGroup() *cli.Command {
	return &cli.Command{
		Name: "lease", Synopsis: "Look up, renew and revoke leases",
		Help: "A lease sets how long a generated secret stays valid. The server revokes the secret when its lease expires.",
		Sub:  []*cli.Command{leaseLookupCommand(), leaseRenewCommand(), leaseRevokeCommand()},
	}
}

func leaseLookupCommand() *cli.Command {
	return &cli.Command{
		Name: "lookup", Synopsis: "Print a lease's expiry",
		Usage: "[options] ID", Min: 1, Max: 1, Output: cli.Formatted,
		Help: "Prints when a lease was issued, when it expires, and whether it is renewable.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			secret, err := client.Sys().LookupWithContext(ctx, strings.TrimSpace(c.Args[0]))
			if err != nil {
				return cli.APIError(fmt.Sprintf("Error looking up the lease %s", c.Args[0]), err)
			}
			return c.PrintSecret(secret)
		}),
	}
}

func leaseRenewCommand() *cli.Command {
	return &cli.Command{
		Name: "renew", Synopsis: "Extend a lease",
		Usage: "[options] ID", Min: 1, Max: 1, Output: cli.Formatted,
		Help: "Extends a lease, up to its maximum TTL. The secret itself does not change.",
		Setup: func(f *flag.FlagSet) cli.Action {
			var increment cli.TTL
			f.Var(&increment, "increment", "TTL to request, counted from now. The server may grant a shorter TTL. The short form is -i.")
			f.Var(&increment, "i", "")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				id := strings.TrimSpace(c.Args[0])
				secret, err := client.Sys().RenewWithContext(ctx, id, int(increment.Seconds()))
				if err != nil {
					return cli.APIError("Error renewing "+id, err)
				}
				return c.PrintSecret(secret)
			}).Action()
		},
	}
}

func leaseRevokeCommand() *cli.Command {
	return &cli.Command{
		Name: "revoke", Synopsis: "Revoke a lease, or all leases under a prefix", Activity: "Revoking",
		Usage: "[options] ID", Min: 1, Max: 1, Output: cli.Plain,
		Help: `
Revokes a lease and its secret. With -prefix, ID is a path, and all leases under it are revoked.

    $ {cmd} -prefix database/creds/app`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var opts api.RevokeOptions
			f.BoolVar(&opts.Prefix, "prefix", false, "Revoke all leases whose IDs begin with the argument.")
			f.BoolVar(&opts.Force, "force", false, "With -prefix: delete the leases even if their secrets cannot be revoked. The short form is -f.")
			f.BoolVar(&opts.Force, "f", false, "")
			f.BoolVar(&opts.Sync, "sync", false, "Wait until the leases are revoked. Without it, a failed revocation is not reported.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				opts.LeaseID = strings.TrimSpace(c.Args[0])
				if opts.Prefix { // "db /" and "db/" are two mounts
					opts.LeaseID = strings.Trim(c.Args[0], cli.LineSpace)
					c.WarnOfOuterSpace(c.Args[0])
				}
				if opts.Force && !opts.Prefix {
					return cli.Usagef("-force works only on a prefix: add -prefix")
				}
				if opts.Force {
					c.Warn("WARNING! -force deletes a lease even if its credential cannot be revoked. Check for credentials that still exist, such as database users, and remove them yourself.")
				}
				if err := printingWarnings(c, client).Sys().RevokeWithOptionsWithContext(ctx, &opts); err != nil {
					return cli.APIError(fmt.Sprintf("Error revoking lease %s", opts.LeaseID), unknownProgress(err, opts))
				}
				switch {
				case opts.Force:
					c.Printf("Success! Removed all leases that match: %s", opts.LeaseID)
				case !opts.Sync:
					c.Println("Success! The server accepted the revocation. To wait for it to finish, pass -sync.")
				case opts.Prefix:
					c.Printf("Success! Revoked all leases under: %s", opts.LeaseID)
				default:
					c.Printf("Success! Revoked lease: %s", opts.LeaseID)
				}
				return nil
			}).Action()
		},
	}
}

// unknownProgress explains an error of a revocation whose response never arrived, as after Ctrl-C or a timeout.
func unknownProgress(err error, opts api.RevokeOptions) error {
	timeout, ok := errors.AsType[net.Error](err)
	lost := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	if !lost && !errors.Is(err, context.Canceled) && !(ok && timeout.Timeout()) {
		return err
	}
	if !opts.Prefix {
		return fmt.Errorf("%w\n\nThe lease may already be revoked. To check, run: vault lease lookup %s", err, cli.ShellWord(opts.LeaseID))
	}
	done := "Some leases may already be revoked, and the server may still be revoking the rest."
	if opts.Force {
		done = "Some leases may already be revoked, or removed although their credentials still work. The server's log lists those. To remove the rest, repeat this command."
	}
	return fmt.Errorf("%w\n\n%s To list the remaining leases, run: vault list sys/leases/lookup/%s", err, done, opts.LeaseID)
}

// printingWarnings returns a client that prints the warnings of its responses, in every output format. Many of the library's
// methods discard them.
func printingWarnings(c *cli.Call, client *api.Client) *api.Client {
	return client.WithResponseCallbacks(func(resp *api.Response) {
		body, _ := io.ReadAll(resp.Body) // a method that needs the body reports a truncated one
		resp.Body.Close()
		resp.Body = io.NopCloser(bytes.NewReader(body))
		var parsed struct{ Warnings []string }
		_ = json.Unmarshal(body, &parsed) // most responses are empty
		for _, warning := range parsed.Warnings {
			c.Warn("WARNING! " + warning)
		}
	})
}
