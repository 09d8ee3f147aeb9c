package cli

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// AdviseOnDenial adds the next step to the error of a request that was denied.
func AdviseOnDenial(c *Call, err error) error {
	e := Explain(err)
	switch {
	case e.Status != http.StatusForbidden:
		return err
	case c.Anonymous:
		e.Advice = "No token was sent: run the login command first, or set VAULT_TOKEN."
		return e
	case !c.ErrIsTerminal || !c.Authenticated || e.response.RawError: // a raw error comes from a proxy
		return err
	case e.HasReason("invalid token"): // "policy explain" would be denied too
		e.Advice = `The token is wrong, has expired or was revoked: run "` + c.Words[0] + ` login". VAULT_TOKEN overrides the saved token.`
		return e
	case e.ExplainsDenial:
		return err
	case !e.HasReason("permission denied") && !e.HasReason("preflight capability check"):
		return err
	}

	address, parseErr := url.Parse(e.response.URL)
	if parseErr != nil {
		return err
	}

	_, path, _ := strings.Cut(address.Path, "/v1/")
	capability := requestCapability(e.response.HTTPMethod, address.Query())
	if address.Query().Has("read_snapshot_id") { // "policy explain" covers only live data, and could report "Allowed"
		if capability != "read" {
			path = MountPath(path)
		}
		e.Advice = fmt.Sprintf("To read a snapshot, the token needs both %s and recover on %s.", capability, Printable(path))
		return e
	}

	flags := []string{"-api", "-capability=" + capability}
	if hidden, ok := strings.CutPrefix(path, "sys/internal/ui/mounts/"); ok {
		// The token cannot see the mount, so the API path is unknown, and every capability is denied for the same reason.
		flags, path = nil, hidden
		if c.Given("mount") && len(c.Args) > 0 {
			path = CleanPath(hidden + "/" + c.Args[0])
		}
	} else if path == "sys/access/explain-self" {
		return err
	}
	return WithNextCommand(c, err, "To see why, run:", "policy explain", path, flags...)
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
