package admin

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/cli"
)

// reportStyle is how a report names things.
type reportStyle struct {
	format cli.NameFormat
	// applicationMount returns the holder's auth mount if only applications use it, or "".
	// It is nil for a pipe, which gets the API's words.
	applicationMount func(accessreport.Holder) string
}

func newReportStyle(ctx context.Context, c *cli.Call, client *api.Client) reportStyle {
	if !c.OutIsTerminal {
		return reportStyle{format: cli.PlainName}
	}

	byNamespace := map[string][]string{}
	applicationMount := func(h accessreport.Holder) string {
		mounts, isCached := byNamespace[h.Namespace]
		if !isCached {
			mounts = listApplicationMounts(ctx, client.WithNamespace(h.Namespace))
			byNamespace[h.Namespace] = mounts
		}

		for _, mount := range mounts {
			if strings.HasPrefix(h.Path, "auth/"+mount) {
				return mount
			}
		}
		return ""
	}
	return reportStyle{c.OutName, applicationMount}
}

// listApplicationMounts returns the AppRole and Kubernetes mounts that the token may see. A mount's path does not prove its type.
// People use the JWT and certificate methods too.
func listApplicationMounts(ctx context.Context, client *api.Client) (paths []string) {
	type mounts map[string]struct{ Type string }

	var all struct{ Data mounts }
	if err := cli.RequestJSON(ctx, client, http.MethodGet, "sys/auth", nil, &all); err != nil {
		var visible struct{ Data struct{ Auth mounts } }
		_ = cli.RequestJSON(ctx, client, http.MethodGet, "sys/internal/ui/mounts", nil, &visible) // without it, a role stays a role
		all.Data = visible.Data.Auth
	}

	for path, mount := range all.Data {
		if mount.Type == "approle" || mount.Type == "kubernetes" {
			paths = append(paths, path)
		}
	}
	return paths
}

// title returns the first line of a holder's entry.
func (s reportStyle) title(h accessreport.Holder) string {
	var title string
	switch h.Kind {
	case accessreport.Role:
		title = fmt.Sprintf("%s %s (%s)", s.roleKind(h), s.format(h.Name), s.format(h.Path))
	case accessreport.Token:
		title = s.tokenName(h) + " (" + tokenAccessors(h) + ")"
	default:
		title = h.Kind + " " + s.format(h.Name)
	}

	if h.Namespace != "" {
		title += " in namespace " + h.Namespace
	}
	return title
}

func (s reportStyle) roleKind(h accessreport.Holder) string {
	switch {
	case s.applicationMount == nil:
		return h.Kind
	case isUser(h):
		return "person"
	case s.applicationMount(h) != "":
		return "application"
	}
	return h.Kind
}

// isUser reports whether a role is a user of userpass, LDAP or GitHub. The web UI's userMount decides this too.
func isUser(h accessreport.Holder) bool {
	// "config" stands for a whole LDAP or GitHub mount, whose own path may end in users/.
	appliesToEveryone := strings.HasSuffix(h.Path, "/map/users/default") || h.Name == "config"
	return strings.HasSuffix(h.Path, "/users/"+h.Name) && !appliesToEveryone
}

// tokenName says only where a token was issued, because anyone may hold it now.
func (s reportStyle) tokenName(h accessreport.Holder) string {
	name := "token " + s.format(h.Name)
	if h.Name == "token" { // the default display name
		name = "token"
	}
	if s.applicationMount == nil {
		return name
	}

	mount := s.applicationMount(h)
	if mount == "" {
		return name
	}
	if strings.ReplaceAll(mount, "/", "-") == h.Name+"-" { // AppRole names every token after its mount
		name = "token"
	}
	return name + " from an application's login at " + s.format("auth/"+mount)
}

func tokenAccessors(h accessreport.Holder) string {
	if h.Tokens > 1 {
		return fmt.Sprintf("%d tokens, such as the one with accessor %s", h.Tokens, h.Accessor)
	}
	return "accessor " + h.Accessor
}
