//go:build clients

package clients

import (
	"slices"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/commands/importexport/liveimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

// The stock client logs in and renews on a server that got the method from another running server.
func TestGitHubLogin(t *testing.T) {
	t.Parallel()
	from, to, github := startDev(t).client(t, "root"), startDev(t).client(t, "root"), githubtest.New(t)
	write := func(path string, data map[string]any) { must[*api.Secret](t)(from.Logical().Write(path, data)) }
	write("sys/auth/github", map[string]any{"type": "github"})
	write("auth/github/config", map[string]any{"organization": githubtest.Org, "base_url": github.URL, "ttl": "1h"})
	write("auth/github/map/teams/Dev", map[string]any{"value": "dev, build"})
	write("auth/github/map/users/ada", map[string]any{"value": "own"})
	if report := must[*mountimport.Report](t)(liveimport.New(liveimport.Config{From: from, To: to}).Run(t.Context())); len(report.Lost) != 1 { // only tokens are lost
		t.Errorf("not copied: %v", report.Lost)
	}
	login := must[*api.Secret](t)(to.Logical().Write("auth/github/login", map[string]any{"token": githubtest.Ada}))
	to.SetToken(login.Auth.ClientToken)
	got := must[*api.Secret](t)(to.Auth().Token().RenewSelf(0)).Auth
	if !slices.Equal(got.Policies, []string{"build", "default", "dev", "own"}) || got.LeaseDuration != 3600 {
		t.Errorf("got %+v", got)
	}
}
