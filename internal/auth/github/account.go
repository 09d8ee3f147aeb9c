package github

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

const accountPrefix = "account/" // followed by the lowercase user name

// account binds a user name to the GitHub account that first logged in with it.
type account struct {
	UserID         int64  `json:"user_id" help:"GitHub's numeric ID for the account."`
	OrganizationID int64  `json:"organization_id" param:"-"`
	API            string `json:"api" param:"-"`
}

// bindAccount rejects a user whose name belonged to another account. Entities and map/users are keyed by
// name, and GitHub lets anyone claim a name that its owner has released.
func (m *Method) bindAccount(ctx context.Context, req *engine.Request, c *config, user owner) error {
	name := strings.ToLower(user.Login)
	current := account{UserID: user.ID, OrganizationID: c.OrganizationID, API: c.apiURL()}
	bound, err := m.accounts.Load(ctx, req, name)
	if err != nil {
		return err
	}

	if bound != nil {
		if *bound == current {
			return nil
		}

		// User IDs from another GitHub server are not comparable. A new URL alone does not mean another server.
		sameServer := bound.API == current.API || bound.OrganizationID == current.OrganizationID
		if sameServer && bound.UserID != user.ID {
			return engine.Invalidf("another GitHub account has logged in as %q before: "+
				"an administrator must review that user name's entity alias and policies, then delete %saccounts/%s",
				user.Login, req.Mount.Path, name)
		}
	}

	return m.accounts.Put(req, name, &current)
}
