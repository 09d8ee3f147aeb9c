package pki

import (
	"slices"
	"testing"

	client "golang.org/x/crypto/acme"
)

// An http-01 check follows a redirect only if the target URL keeps the challenge's path and uses the default port.
// Each target here serves the correct content, so the challenge is valid if and only if the server follows the redirect.
func TestACMEFollowsRedirectsOnlyToTheChallenge(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	s.ports["8443"] = s.ports["443"]
	c := registerClient(t, serveACME(t, m, s)+"/acme/directory")
	for _, tc := range []struct {
		name, origin, prefix, query string
		followed                    bool
	}{
		{"port.test", "https://port.test:8443", "", "", false},
		{"path.test", "https://path.test", "/admin", "", false},
		{"query.test", "https://query.test", "", "?delete=all", false},
		{"user.test", "https://admin:guess@user.test", "", "", false},
		{"same.test", "https://same.test:443", "", "", true},
	} {
		order := must1(c.AuthorizeOrder(t.Context(), client.DomainIDs(tc.name)))
		authz := must1(c.GetAuthorization(t.Context(), order.AuthzURLs[0]))
		ch := authz.Challenges[slices.IndexFunc(authz.Challenges, func(ch *client.Challenge) bool { return ch.Type == challengeHTTP })]
		path, content := c.HTTP01ChallengePath(ch.Token), must1(c.HTTP01ChallengeResponse(ch.Token))
		target := tc.origin + tc.prefix + path + tc.query
		s.set(func() { s.files[path], s.files["/tls"+tc.prefix+path] = target, content })
		must1(c.Accept(t.Context(), ch))
		if _, err := c.WaitAuthorization(t.Context(), authz.URI); (err == nil) != tc.followed {
			t.Errorf("a redirect to %s: %v; want it followed: %v", target, err, tc.followed)
		}
	}
}
