package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/hashicorp/vault/api"
)

// WithNextCommand adds to err a command for the user to run, on the same server and in the same namespace.
// It leaves out -header and -mfa, which hold secrets.
func WithNextCommand(c *Call, err error, advice, command, path string) error {
	words := []string{c.Words[0], command}
	for _, name := range serverFlags() {
		if c.Given(name) {
			words = append(words, "-"+name+"="+ShellWord(c.Flags.Lookup(name).Value.String()))
		}
	}
	if strings.HasPrefix(path, "-") {
		words = append(words, "--")
	}

	gap := "\n\n"
	if strings.HasSuffix(err.Error(), gap) {
		gap = ""
	}
	return fmt.Errorf("%w%s%s\n    %s %s", err, gap, advice, strings.Join(words, " "), ShellWord(exactSpelling(path)))
}

// AdviseOnDenial adds the next step to the error of a request that was denied.
func AdviseOnDenial(c *Call, err error) error {
	refused, ok := errors.AsType[*api.ResponseError](err)
	switch {
	case !ok || refused.StatusCode != http.StatusForbidden:
		return err
	case c.Anonymous:
		return anonymous{err}
	case !c.ErrIsTerminal || !c.Authenticated || refused.RawError: // a raw error comes from a proxy
		return err
	}

	text := strings.Join(refused.Errors, " ")
	if strings.Contains(text, "invalid token") { // "policy explain" would be denied too
		return fmt.Errorf("%w\n%s", err,
			`The token is wrong, has expired or was revoked: run "`+c.Words[0]+` login". VAULT_TOKEN overrides the saved token.`)
	}
	isPolicyDenial := strings.Contains(text, "permission denied") || strings.Contains(text, "preflight capability check")
	if !isPolicyDenial {
		return err
	}

	address, parseErr := url.Parse(refused.URL)
	if parseErr != nil {
		return err
	}

	_, path, _ := strings.Cut(address.Path, "/v1/")
	capability := requestCapability(refused.HTTPMethod, address.Query())
	if address.Query().Has("read_snapshot_id") { // "policy explain" covers only live data, and could report "Allowed"
		if capability != "read" {
			path = MountPath(path)
		}
		advice := fmt.Sprintf("To read a snapshot, the token needs both %s and recover on %s.", capability, Printable(path))
		return fmt.Errorf("%w\n%s", err, advice)
	}

	flags := "-api -capability=" + capability
	if hidden, ok := strings.CutPrefix(path, "sys/internal/ui/mounts/"); ok {
		// The token cannot see the mount, so the API path is unknown, and every capability is denied for the same reason.
		flags, path = "", hidden
		if c.Given("mount") && len(c.Args) > 0 {
			path = CleanPath(hidden + "/" + c.Args[0])
		}
	} else if path == "sys/access/explain-self" {
		return err
	}
	return WithNextCommand(c, err, "To see why, run:", strings.TrimSpace("policy explain "+flags), path)
}

// requestCapability is the capability to explain for a request. The client cannot tell whether a write needed create,
// so it asks about update. The server then proposes a rule with both, if the path distinguishes them.
func requestCapability(method string, query url.Values) string {
	for _, verb := range []string{"list", "scan"} {
		if query.Get(verb) == "true" {
			return verb
		}
	}
	if query.Has("recover_snapshot_id") {
		return "recover"
	}

	switch method {
	case http.MethodGet:
		return "read"
	case http.MethodPut, http.MethodPost:
		return "update"
	default:
		return strings.ToLower(method)
	}
}
