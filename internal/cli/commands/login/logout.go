package login

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"slices"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func LogoutCommand() *cli.Command {
	return &cli.Command{
		Name: "logout", Synopsis: "Revoke your token, and remove the saved copy",
		Usage: "[options]", Output: cli.Plain,
		Help: `
Revokes the token in use, with its child tokens and leases, and then removes the saved copy. If VAULT_TOKEN is set,
that is the token in use. The command asks before it revokes a root token.

    $ {cmd} -context=prod

If the server is unreachable or refuses, the token stays saved. A batch token cannot be revoked, so it is only
removed. In these cases, the exit code is 2.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			force := f.Bool("force", false, "Revoke a root token without asking.")
			forget := f.Bool("forget", false, "Only remove the saved token, without asking or contacting the server. It stays valid.")

			return func(ctx context.Context, c *cli.Call) error {
				if *forget {
					return forgetSavedToken(c)
				}

				client, err := selfClient(c)
				if err != nil {
					return err
				}
				return (&logout{Call: c, client: client, force: *force}).run(ctx)
			}
		},
	}
}

type logout struct {
	*cli.Call
	client *api.Client
	force  bool
}

func (l *logout) run(ctx context.Context) error {
	switch {
	case l.Options.Curl || l.Options.Policy:
		return l.revoke(ctx)
	case l.Anonymous && l.Options.Selection.Withheld != "":
		return cli.Usagef("Nothing was revoked")
	case l.Anonymous: // a proxy would add its own token to the request
		l.Printf("You are not logged in to %s.", l.client.Address())
		return nil
	}

	self, err := lookupOwnToken(ctx, l.client)
	switch {
	case isTokenRejected(err):
		return l.handleRejected()
	case cli.IsStatus(err, http.StatusForbidden): // not a root token, and its policy may still allow the revocation
	case err != nil:
		return l.notRevoked(err)
	case self.ID != l.client.Token():
		return cli.Responsef("Nothing was revoked, because a proxy seems to replace your token with its own. Log out at the server's address")
	case self.Type == "batch":
		return l.handleBatch(self)
	case slices.Contains(self.Policies, "root") && !l.force:
		if err := l.confirmRoot(ctx); err != nil {
			return err
		}
	}

	if err := l.revoke(ctx); err != nil && !isTokenRejected(err) { // the lookup may have been the token's last use
		return l.notRevoked(err)
	}
	l.Success("Revoked your token at %s, with its child tokens and leases.", l.client.Address())
	return l.removeCopy()
}

func (l *logout) revoke(ctx context.Context) error {
	return withRootFallback(l.client, func(client *api.Client) error { return client.Auth().Token().RevokeSelfWithContext(ctx, "") })
}

// forgetAdvice is the next step after a failure.
func (l *logout) forgetAdvice() string {
	if l.ExportedToken() != "" {
		return `To stop using it, run "unset VAULT_TOKEN".`
	}
	return "It is still saved. To remove it without revoking it, add -forget."
}

func (l *logout) notRevoked(err error) error {
	if cli.IsStatus(err, http.StatusForbidden) {
		return cli.Responsef("The server refused to revoke the token, which needs the default policy or update on auth/token/revoke-self. %s",
			l.forgetAdvice())
	}
	return cli.Responsef("The token may still be valid. %s\n\nError logging out: %w", l.forgetAdvice(), err)
}

// handleRejected removes only a context's token. The issuer of any other token is unknown, so it may be valid elsewhere.
func (l *logout) handleRejected() error {
	if l.Options.Selection.Saved.Token != l.client.Token() {
		return cli.Responsef("Nothing was revoked: %s does not accept the token. It has expired, was revoked, or belongs to another server. %s",
			l.client.Address(), l.forgetAdvice())
	}

	if err := l.removeCopy(); err != nil {
		return err
	}
	l.Printf("Removed the saved token. Nothing was revoked, because %s no longer accepts it.", l.client.Address())
	return nil
}

func (l *logout) handleBatch(self ownToken) error {
	if err := l.removeCopy(); err != nil {
		return err
	}
	return cli.Responsef("A batch token cannot be revoked. It is no longer saved, but any copy stays valid for %s", cli.HumanSeconds(self.TTL))
}

func (l *logout) confirmRoot(ctx context.Context) error {
	const risk = "Its child tokens and leases would be revoked too, and generating another needs unseal or recovery keys."
	if !l.CanAsk() {
		return cli.Usagef("This is a root token. %s To revoke it, add -force", risk)
	}

	if l.Ask(ctx, fmt.Sprintf("This is a root token of %s.\n%s\nRevoke it? [y/N]", l.client.Address(), risk)) != cli.Yes {
		return cli.Usagef("Nothing was revoked")
	}
	return nil
}

// removeCopy removes the saved token, if it is the one in use.
func (l *logout) removeCopy() error {
	isExported := l.ExportedToken() != ""
	if isExported {
		l.Warn(`WARNING! The token came from VAULT_TOKEN: run "unset VAULT_TOKEN".`)
	}

	keeper, saved, err := l.SavedToken()
	switch {
	case err != nil && isExported: // a pod may have no place to save tokens
		return nil
	case err != nil:
		return err
	case saved == l.client.Token():
		return eraseToken(keeper, saved)
	case saved != "":
		l.Warn("WARNING! A different token is still saved, and was not revoked.")
	}
	return nil
}

func forgetSavedToken(c *cli.Call) error {
	if c.Options.Curl || c.Options.Policy || c.Given("wrap-ttl") {
		return cli.Usagef("-forget sends no request: leave out -output-curl-string, -output-policy and -wrap-ttl")
	}

	keeper, saved, err := c.SavedToken()
	if err != nil {
		return err
	}
	if c.ExportedToken() != "" {
		return cli.Usagef(`The token in use comes from VAULT_TOKEN, which -forget cannot remove: run "unset VAULT_TOKEN"`)
	}
	if saved == "" {
		c.Println("There is no saved token.")
		return nil
	}

	if err := eraseToken(keeper, saved); err != nil {
		return err
	}
	c.Success("Removed the saved token. It was not revoked.")
	return nil
}

func eraseToken(keeper cli.TokenKeeper, token string) error {
	if err := keeper.Erase(token); err != nil {
		return cli.Usagef("Error removing the saved token: %w. Fix the error, and repeat this command with -forget", err)
	}
	return nil
}
