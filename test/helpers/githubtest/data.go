package githubtest

import "fmt"

// The organization of Example that tests configure, and another one.
const (
	Org      = "Acme"
	OrgID    = 1001
	OtherOrg = "Umbrella"
	OtherID  = 2002
)

// The tokens of Example.
const (
	Ada       = "stand-in-token-of-ada"         // "Ada", in Acme's teams "Site Reliability" (site-reliability) and "dev"
	Bob       = "stand-in-token-of-bob"         // "bob", in Acme without a team, and in Umbrella's team "dev"
	Eve       = "stand-in-token-of-eve"         // "eve", only in Umbrella and its team "dev"
	Max       = "stand-in-token-of-max"         // "max", in 121 organizations and 241 teams; Acme and its team "dev" come last
	NoScope   = "stand-in-token-without-scope"  // Ada's, without read:org
	NoSSO     = "stand-in-token-without-sso"    // Ada's, not authorized for Acme's SAML single sign-on
	Limited   = "stand-in-token-over-the-limit" // Ada's, over the primary rate limit
	Throttled = "stand-in-token-too-fast"       // Ada's, over a secondary rate limit
)

// Data is what the stand-in knows.
type Data struct {
	Orgs   map[int64]string // names by ID
	Users  map[int64]*User  // by ID
	Tokens map[string]*Token
}

// User is an account.
type User struct {
	Login string
	Orgs  []int64
	Teams []Team
}

// Team is a team of the organization Org.
type Team struct {
	ID, Org    int64
	Name, Slug string
}

// Token is a personal access token.
type Token struct {
	User      int64
	NoScope   bool    // lacks read:org
	NoSSO     []int64 // organizations for whose single sign-on it is not authorized
	Limited   bool    // over the primary rate limit
	Throttled bool    // over a secondary rate limit
}

// Example returns the data that a stand-in starts with. Ada, bob, eve and max have the IDs 1 to 4.
func Example() *Data {
	dev, otherDev := Team{11, OrgID, "dev", "dev"}, Team{21, OtherID, "dev", "dev"}
	d := &Data{
		Orgs: map[int64]string{OrgID: Org, OtherID: OtherOrg},
		Users: map[int64]*User{
			1: {"Ada", []int64{OrgID}, []Team{{12, OrgID, "Site Reliability", "site-reliability"}, dev}},
			2: {"bob", []int64{OtherID, OrgID}, []Team{otherDev}},
			3: {"eve", []int64{OtherID}, []Team{otherDev}},
			4: {Login: "max"},
		},
		Tokens: map[string]*Token{
			Ada: {User: 1}, Bob: {User: 2}, Eve: {User: 3}, Max: {User: 4},
			NoScope: {User: 1, NoScope: true}, NoSSO: {User: 1, NoSSO: []int64{OrgID}}, Limited: {User: 1, Limited: true}, Throttled: {User: 1, Throttled: true},
		},
	}
	busy := d.Users[4]
	for id := int64(3000); id < 3120; id++ {
		d.Orgs[id] = fmt.Sprint("org-", id)
		busy.Orgs = append(busy.Orgs, id)
		busy.Teams = append(busy.Teams, Team{10 * id, id, "Site Reliability", "site-reliability"}, Team{10*id + 1, id, "sales", "sales"})
	}
	busy.Orgs, busy.Teams = append(busy.Orgs, OrgID), append(busy.Teams, dev)
	return d
}
