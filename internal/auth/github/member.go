package github

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
)

// member describes a token's owner.
type member struct {
	user  owner
	org   string   // the organization's current name
	teams []string // names and slugs of the user's teams in it, sorted
}

type team struct {
	Name         string `json:"name"`
	Slug         string `json:"slug"`
	Organization owner  `json:"organization"`
}

var errNotMember = engine.Invalidf("the user is not part of the required organization, " +
	"or the GitHub token has no access to that organization")

// verify asks GitHub who owns token, and rejects anyone outside the organization. A retried request reuses the result.
func (m *Method) verify(ctx context.Context, req *engine.Request, c *config, token engine.Secret) (*member, error) {
	return engine.Once(req, fmt.Sprint("member ", c.OrganizationID, " ", c.apiURL()), func() (*member, error) {
		ctx, cancel := context.WithTimeout(ctx, m.timeout)
		defer cancel()

		api := &apiClient{http: m.client, base: c.apiURL(), token: token}
		select {
		case m.slots <- struct{}{}:
			defer func() { <-m.slots }()
		case <-ctx.Done():
			return nil, api.upstreamError("is slow, and too many logins are waiting for it: try again")
		}
		return api.fetchMember(ctx, c.OrganizationID)
	})
}

// fetchMember matches the organization only by ID, because anyone can register its old name after a rename.
func (a *apiClient) fetchMember(ctx context.Context, org int64) (*member, error) {
	user, err := a.fetchOwner(ctx, "user")
	if err != nil {
		return nil, err
	}

	who := &member{user: user}
	err = eachPage(ctx, a, "user/orgs", org, func(page []owner) (bool, error) {
		i := slices.IndexFunc(page, func(o owner) bool { return o.ID == org && o.valid() })
		if i >= 0 {
			who.org = page[i].Login
		}
		return i >= 0, nil
	})
	if err != nil {
		return nil, err
	}
	if who.org == "" {
		return nil, errNotMember
	}

	who.teams, err = a.fetchTeams(ctx, org)
	if err != nil {
		return nil, err
	}
	return who, nil
}

// fetchTeams returns all of the user's teams in org, or fails: a missed team could have a deny policy.
func (a *apiClient) fetchTeams(ctx context.Context, org int64) ([]string, error) {
	var names []string
	err := eachPage(ctx, a, "user/teams", org, func(page []team) (bool, error) {
		for _, t := range page {
			if t.Organization.ID <= 0 {
				return false, a.malformedError()
			}
			if t.Organization.ID != org {
				continue
			}

			size := len(t.Name) + len(t.Slug)
			tooManyTeams := len(names) >= 2*maxPages*pageSize // each team adds two names
			if size == 0 || size > 8*maxName || tooManyTeams {
				return false, a.malformedError()
			}
			names = append(names, t.Name, t.Slug)
		}
		return false, nil
	})

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" }), err
}
