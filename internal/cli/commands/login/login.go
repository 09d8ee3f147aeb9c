package login

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/mfa"
)

func Command() *cli.Command {
	return &cli.Command{
		Name: "login", Synopsis: "Log in and save the token",
		Usage: "[options] [AUTH K=V...]", Max: -1, Output: cli.Fielded,
		Help: `
Logs in, and saves the token in the context or ~/.vault-token. By default, you log in with an existing token.
Pass the token as the argument, pass "-" to read it from stdin, or enter it at the prompt.

    $ {cmd}
    Token (will be hidden):

A context remembers the method, path, namespace, and user name or role of your last login. On a terminal,
"{cmd}" then repeats that login, asks only for the password, and prints no token. To log in as someone else,
pass -method again. -method=token prompts for a token, and does not change what the context remembers.

-method selects another auth method. Pass that method's arguments as key=value. The userpass and ldap methods prompt
for a missing password. The github method reads VAULT_AUTH_GITHUB_TOKEN, or prompts for a token. The oidc method
opens a browser, and listens on localhost:8250 for the redirect. On GitHub Actions and Forgejo, the jwt method
uses the job's ID token unless you pass jwt=. "{program} auth help TYPE" lists a method's arguments.

    $ {cmd} -method=userpass username=ada
    $ {cmd} -method=cert -client-cert=cert.pem -client-key=key.pem name=web
    $ {cmd} -method=github
    $ {cmd} -method=oidc role=dev
    $ {cmd} -method=jwt role=deploy
    $ {cmd} -method=kubernetes role=app jwt=@/var/run/secrets/kubernetes.io/serviceaccount/token`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var l login
			f.StringVar(&l.method, "method", "token", "Type of auth method, such as \"userpass\" or \"kubernetes\".")
			cli.Offer(f, "method", cli.LoginMethods()...)
			f.StringVar(&l.path, "path", "", "Path where the auth method is enabled. The default is the name of the method's type, such as userpass.")
			f.BoolVar(&l.noStore, "no-store", false, "Print the token without saving it.")
			f.BoolVar(&l.noPrint, "no-print", false, "Save the token without printing it.")
			f.BoolVar(&l.tokenOnly, "token-only", false, "Print only the token, and do not save it.")
			return func(ctx context.Context, c *cli.Call) error { return l.run(ctx, c) }
		},
	}
}

type login struct {
	method, path                string
	noStore, noPrint, tokenOnly bool
	hideToken                   bool // keeps a saved token out of a CI job's log

	repeats   *cli.RememberedLogin // set by recall
	arguments map[string]any       // set by readArguments
}

func (l *login) run(ctx context.Context, c *cli.Call) error {
	l.path = cli.CleanPath(strings.TrimPrefix(cli.CleanPath(l.path), "auth/"))
	if l.path == "" {
		l.path = l.method
	}
	if l.tokenOnly {
		l.noStore = true
		c.Options.Field = "token"
	}
	if l.noStore && l.noPrint {
		return cli.Usagef("The token would be neither saved nor printed: leave out -no-print, or use neither -no-store nor -token-only")
	}
	if !l.noStore {
		if err := c.CheckContextLogin(); err != nil {
			return err
		}
	}
	if isBare(c) {
		l.recall(c)
	}

	client, err := c.BareClient()
	if err != nil {
		return err
	}
	secret, err := l.authenticate(ctx, c, client)
	if err != nil {
		return err
	}
	if secret, err = mfa.Complete(ctx, c, client, secret); err != nil {
		return err
	}
	if secret, err = l.unwrap(ctx, client, secret); err != nil {
		return err
	}
	return l.finish(c, secret)
}

func (l *login) authenticate(ctx context.Context, c *cli.Call, client *api.Client) (*api.Secret, error) {
	var secret *api.Secret
	var err error
	switch l.method {
	case "token":
		secret, err = l.withToken(ctx, c, client)
	case "oidc":
		secret, err = l.withOIDC(ctx, c, client)
	default:
		secret, err = l.withMethod(ctx, c, client)
	}
	if err != nil {
		return nil, adviseMethod(c, cli.APIError("Error authenticating", cli.SuggestMethod(err, l.method)))
	}
	if secret == nil {
		return nil, cli.Responsef("The server sent no token: check that -method and -path refer to the same auth method")
	}
	return secret, nil
}

// withToken looks the token up with itself, which proves that it is valid.
func (l *login) withToken(ctx context.Context, c *cli.Call, client *api.Client) (*api.Secret, error) {
	token, err := l.givenToken(ctx, c)
	if err != nil {
		return nil, err
	}
	client.SetToken(token)
	secret, err := client.Auth().Token().LookupSelfWithContext(ctx)
	switch {
	case cli.IsInterceptedRequest(err):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("error looking up token: %w", err)
	case secret == nil:
		return nil, nil
	}
	return cli.TokenAsAuth(secret, token)
}

func (l *login) givenToken(ctx context.Context, c *cli.Call) (string, error) {
	c.Args = slices.DeleteFunc(c.Args, func(arg string) bool { _, ok := cli.LateFormat(arg); return ok })
	switch {
	case len(c.Args) > 1:
		return "", cli.Usagef("Too many arguments for a token login: pass one token, or name an auth method with -method")
	case len(c.Args) == 1 && strings.HasPrefix(c.Args[0], "token="):
		data, err := c.Data(0)
		if err != nil {
			return "", err
		}
		token, _ := data["token"].(string)
		return strings.TrimSpace(token), nil
	}
	return c.SecretArg(ctx, 0, "Token")
}

// withMethod writes the arguments to the login path of the method.
func (l *login) withMethod(ctx context.Context, c *cli.Call, client *api.Client) (*api.Secret, error) {
	data, err := l.readArguments(c)
	if err != nil {
		return nil, err
	}
	path := "auth/" + l.path + "/login"
	switch l.method {
	case "jwt":
		if inActionsJob(c.IO) {
			return l.withJobToken(ctx, c, client, path, data)
		}
	case "github":
		if mount, _ := data["mount"].(string); mount != "" {
			path = "auth/" + cli.CleanPath(strings.TrimSpace(mount)) + "/login"
		}
		delete(data, "mount")
		given, _ := data["token"].(string)
		token := cmp.Or(given, c.Env("VAULT_AUTH_GITHUB_TOKEN"))
		if token == "" {
			if token, err = c.SecretInput(ctx, "GitHub personal access token"); err != nil {
				return nil, err
			}
		}
		data["token"] = token
	case "userpass", "ldap", "okta", "radius":
		username, _ := data["username"].(string)
		if username == "" && l.method == "ldap" {
			username = c.Env("USER") // a directory usually knows people by their login name
			l.arguments["username"] = username
		}
		if username == "" {
			return nil, l.missingUsername(c)
		}
		delete(data, "username")
		if password := c.Env("VAULT_LDAP_PASSWORD"); l.method == "ldap" && password != "" && data["password"] == nil {
			data["password"] = password
		}
		if _, given := data["password"]; !given {
			if data["password"], err = c.SecretInput(ctx, "Password"); err != nil {
				return nil, err
			}
		}
		path += "/" + username
	}
	return client.Logical().WriteWithContext(ctx, path, data)
}

// unwrap opens a wrapped token, since a wrapped one could not be kept, unless the wrapping is what was wanted.
func (l *login) unwrap(ctx context.Context, client *api.Client, secret *api.Secret) (*api.Secret, error) {
	if secret.WrapInfo == nil || l.noStore {
		return secret, nil
	}
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	client.SetToken("")
	secret, err := client.Logical().UnwrapWithContext(ctx, secret.WrapInfo.Token)
	if err != nil {
		return nil, cli.APIError("Error unwrapping the token", err)
	}
	if secret == nil {
		return nil, cli.Responsef("The server sent no token: check that -method and -path refer to the same auth method")
	}
	return secret, nil
}

func (l *login) finish(c *cli.Call, secret *api.Secret) error {
	if secret.Auth == nil && secret.WrapInfo == nil {
		return cli.Responsef("The response from auth/%s/login has no token: check -method and -path", l.path)
	}
	if l.tokenOnly && secret.WrapInfo != nil {
		c.Options.Field = "wrapping_token"
	}
	stored := false
	if !l.noStore && secret.Auth != nil && secret.Auth.ClientToken != "" {
		keeper, err := c.TokenKeeper()
		if err != nil {
			return err
		}
		if err := keeper.Write(secret.Auth.ClientToken); err != nil {
			return l.notSaved(c, err)
		}
		stored = true
		defer l.remember(c) // its note belongs below the token's table
		if c.ExportedToken() != "" {
			c.Warn("WARNING! Commands will keep using VAULT_TOKEN, not the token from this login. To use the new token, run \"unset VAULT_TOKEN\".\n")
		}
	}
	if l.noPrint {
		return nil
	}
	if stored && l.repeats != nil {
		printRepeated(c, secret)
		return nil
	}
	if stored && l.hideToken {
		secret.Auth.ClientToken = hiddenToken
	}
	if c.IsTable() && c.Options.Field == "" && secret.Auth != nil && secret.Auth.MFARequirement == nil {
		c.Println(loginText(stored))
	}
	return c.PrintSecret(secret)
}

func (l *login) notSaved(c *cli.Call, err error) error {
	flags := "-no-store"
	if l.repeats != nil { // -no-store alone would prompt for a token
		flags += " " + commandLine(*l.repeats, c.Options.Selection.Saved)
	}
	return cli.Usagef("The login succeeded, but the token cannot be saved: %w\n\n"+
		"Fix the error and log in again, or add %s to print a token instead.", err, flags)
}

func loginText(stored bool) string {
	if stored {
		return "Success! You are now authenticated.\nThe token below is saved. Later commands use it until it expires.\n"
	}
	return "Success! You are now authenticated.\nThe token below was not saved. To use it, export it as VAULT_TOKEN.\n"
}
