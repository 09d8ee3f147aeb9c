package cli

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
)

func leaseGroup() *command {
	return &command{
		name: "lease", synopsis: "Look up, renew and revoke leases",
		help: "A lease sets how long a generated secret stays valid. The server revokes the secret when its lease expires.",
		sub:  []*command{leaseLookupCommand(), leaseRenewCommand(), leaseRevokeCommand()},
	}
}

func leaseLookupCommand() *command {
	return &command{
		name: "lookup", synopsis: "Print a lease's expiry",
		usage: "[options] ID", min: 1, max: 1, output: formatted,
		help: "Prints when a lease was issued, when it expires, and whether it is renewable.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Sys().LookupWithContext(ctx, strings.TrimSpace(c.args[0]))
			if err != nil {
				return apiError(fmt.Sprintf("Error looking up the lease %s", c.args[0]), err)
			}
			return c.printSecret(secret)
		}),
	}
}

func leaseRenewCommand() *command {
	return &command{
		name: "renew", synopsis: "Extend a lease",
		usage: "[options] ID", min: 1, max: 1, output: formatted,
		help: "Extends a lease, up to its maximum TTL. The secret itself does not change.",
		setup: func(f *flag.FlagSet) action {
			var increment ttl
			f.Var(&increment, "increment", "TTL to request, counted from now. The server may grant a shorter TTL. The short form is -i.")
			f.Var(&increment, "i", "")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				id := strings.TrimSpace(c.args[0])
				secret, err := client.Sys().RenewWithContext(ctx, id, int(increment.Seconds()))
				if err != nil {
					return apiError("Error renewing "+id, err)
				}
				return c.printSecret(secret)
			}).action()
		},
	}
}

func leaseRevokeCommand() *command {
	return &command{
		name: "revoke", synopsis: "Revoke a lease, or all leases under a prefix", activity: "Revoking",
		usage: "[options] ID", min: 1, max: 1, output: plain,
		help: `
Revokes a lease and its secret. With -prefix, ID is a path, and all leases under it are revoked.

    $ {cmd} -prefix database/creds/app`,
		setup: func(f *flag.FlagSet) action {
			var opts api.RevokeOptions
			f.BoolVar(&opts.Prefix, "prefix", false, "Revoke all leases whose IDs begin with the argument.")
			f.BoolVar(&opts.Force, "force", false, "With -prefix: delete the leases even if their secrets cannot be revoked. The short form is -f.")
			f.BoolVar(&opts.Force, "f", false, "")
			f.BoolVar(&opts.Sync, "sync", false, "Wait until the leases are revoked. Without it, a failed revocation is not reported.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				opts.LeaseID = strings.TrimSpace(c.args[0])
				if opts.Prefix { // "db /" and "db/" are two mounts
					opts.LeaseID = strings.Trim(c.args[0], lineSpace)
					c.warnOfOuterSpace(c.args[0])
				}
				if opts.Force && !opts.Prefix {
					return usagef("-force works only on a prefix: add -prefix")
				}
				if opts.Force {
					c.complain(ansiYellow, "WARNING! -force deletes a lease even if its credential cannot be revoked. Check for credentials that still exist, such as database users, and remove them yourself.")
				}
				if err := printingWarnings(c, client).Sys().RevokeWithOptionsWithContext(ctx, &opts); err != nil {
					return apiError(fmt.Sprintf("Error revoking lease %s", opts.LeaseID), unknownProgress(err, opts))
				}
				switch {
				case opts.Force:
					c.printf("Success! Removed all leases that match: %s", opts.LeaseID)
				case !opts.Sync:
					c.println("Success! The server accepted the revocation. To wait for it to finish, pass -sync.")
				case opts.Prefix:
					c.printf("Success! Revoked all leases under: %s", opts.LeaseID)
				default:
					c.printf("Success! Revoked lease: %s", opts.LeaseID)
				}
				return nil
			}).action()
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
		return fmt.Errorf("%w\n\nThe lease may already be revoked. To check, run: vault lease lookup %s", err, shellWord(opts.LeaseID))
	}
	done := "Some leases may already be revoked, and the server may still be revoking the rest."
	if opts.Force {
		done = "Some leases may already be revoked, or removed although their credentials still work. The server's log lists those. To remove the rest, repeat this command."
	}
	return fmt.Errorf("%w\n\n%s To list the remaining leases, run: vault list sys/leases/lookup/%s", err, done, opts.LeaseID)
}

// printingWarnings returns a client that prints the warnings of its responses, in every output format. Many of the library's
// methods discard them.
func printingWarnings(c *call, client *api.Client) *api.Client {
	return client.WithResponseCallbacks(func(resp *api.Response) {
		body, _ := io.ReadAll(resp.Body) // a method that needs the body reports a truncated one
		resp.Body.Close()
		resp.Body = io.NopCloser(bytes.NewReader(body))
		var parsed struct{ Warnings []string }
		_ = json.Unmarshal(body, &parsed) // most responses are empty
		for _, warning := range parsed.Warnings {
			c.complain(ansiYellow, "WARNING! "+warning)
		}
	})
}
