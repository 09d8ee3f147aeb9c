package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// hiddenToken replaces a token in output that goes to a job's log.
const hiddenToken = "(hidden)"

// inActionsJob reports whether the command runs on GitHub Actions or Forgejo, whose runner sets GitHub's variables too.
func inActionsJob(sys cli.IO) bool {
	return sys.Env("GITHUB_ACTIONS") == "true" || sys.Env(envIDTokenURL) != ""
}

// withJobToken is the JWT login of a CI job. Unless data has a JWT, it uses the job's ID token.
func (l *login) withJobToken(ctx context.Context, c *cli.Call, client *api.Client, path string, data map[string]any) (*api.Secret, error) {
	jwt, given := data["jwt"]
	switch {
	case jwt == "": // An unset shell variable must not select another identity.
		return nil, cli.Responsef("jwt= is empty: pass a token, or leave out jwt= to use the job's ID token")
	case given, c.Options.Policy:
		return client.Logical().WriteWithContext(ctx, path, data)
	case c.Options.Curl:
		return nil, cli.Usagef("-output-curl-string would print the job's ID token: add jwt=PLACEHOLDER to see the request")
	}

	audience, err := jobAudience(data, cmp.Or(c.Options.Address, client.Address()))
	if err != nil {
		return nil, err
	}

	idToken, err := fetchJobIDToken(ctx, c.IO, audience)
	if err != nil {
		// Not wrapped, because the hints for network errors name VAULT_ADDR and VAULT_CACERT, which do not apply.
		return nil, cli.Responsef("Error fetching the job's ID token: %v", err)
	}

	l.hideToken = c.Options.Field == ""
	delete(data, "audience")
	data["jwt"] = idToken
	secret, err := client.Logical().WriteWithContext(ctx, path, data)
	return secret, explainJobLoginError(err, idToken, audience)
}

// jobAudience defaults to the server's address. Other services may accept the issuer's default audience,
// so the server could replay such a token there.
func jobAudience(data map[string]any, address string) (string, error) {
	if value, given := data["audience"]; given {
		text, _ := value.(string)
		audience := strings.TrimSpace(text)
		if audience == "" {
			return "", cli.Usagef("audience= needs one non-empty string: pass one of the role's bound_audiences, or leave it out")
		}
		return audience, nil
	}

	server, err := url.Parse(address)
	if err != nil || server.Scheme == "" {
		return "", cli.Usagef("The server's address is not a URL: fix the value of -address or VAULT_ADDR")
	}
	server.User = nil // the issuer must not see a proxy's password
	return strings.TrimRight(server.String(), "/"), nil
}

// explainJobLoginError names a rejected audience. It also removes the ID token, which a proxy's error page may quote.
func explainJobLoginError(err error, idToken, audience string) error {
	refused, ok := errors.AsType[*api.ResponseError](err)
	if !ok {
		return err
	}

	for i, text := range refused.Errors {
		refused.Errors[i] = strings.ReplaceAll(text, idToken, hiddenToken)
	}
	if strings.Contains(strings.Join(refused.Errors, " "), "audience") {
		return fmt.Errorf("%w\n\nThe ID token's audience is %q: add it to the role's bound_audiences, or pass audience=", refused, audience)
	}
	return refused
}
