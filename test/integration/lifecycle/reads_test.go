//go:build integration

package lifecycle

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

// readContents logs in as the administrator, and reads what the model describes. It checks the other data on the way.
func readContents(o *owner, m *machine) contents {
	o.t.Helper()
	var token string
	o.site.await("invariant 1: the administrator must be able to log in on "+m.name, func() (err error) {
		token, err = m.login()
		return err
	})

	c := readContentsAs(o, m, token)
	checkClientWrites(o, m, token, c)
	checkAssets(o, m, token)
	return c
}

func readContentsAs(o *owner, m *machine, token string) (c contents) {
	o.t.Helper()
	o.site.await("invariant 1: the administrator must be able to read on "+m.name, func() (err error) {
		c.Secret, err = readSecret(m, token)
		return err
	})

	for i, token := range o.tokens {
		o.site.await("look up a token on "+m.name, func() (err error) {
			c.Revoked[i], err = isRevoked(m, token)
			return err
		})
	}
	return c
}

// readSecret returns 0 if m says that there is no secret.
func readSecret(m *machine, token string) (int, error) {
	var secret struct{ Data struct{ Value int } }
	err := m.call(token, "GET", "secret/canary", nil, &secret)
	if hasStatus(err, http.StatusNotFound) {
		return 0, nil
	}
	return secret.Data.Value, err
}

func isRevoked(m *machine, token string) (bool, error) {
	err := m.call(token, "GET", "auth/token/lookup-self", nil, nil)
	if hasStatus(err, http.StatusForbidden) {
		return true, nil
	}
	return false, err
}

// checkSameData checks invariant 6. A standby serves these reads from its own data, so afterwards it has caught up.
func checkSameData(o *owner) {
	o.t.Helper()
	for _, m := range o.nodes {
		if got := readContentsAs(o, m, o.token); got != o.current() {
			o.t.Fatalf("invariant 6: %s has %+v, but the owner left the cluster with %+v", m, got, o.current())
		}
	}

	// The client's writes may still arrive, but it deletes nothing. So each list includes the one before, all the way round.
	previous := o.nodes[len(o.nodes)-1]
	earlier := listClientWrites(previous, o.token)
	for _, m := range o.nodes {
		names := listClientWrites(m, o.token)
		for _, name := range earlier {
			if !slices.Contains(names, name) {
				o.t.Fatalf("invariant 6: %s has %s, but %s does not", previous, clientPath+name, m)
			}
		}
		previous, earlier = m, names
	}
}

// responses are all that one node has said about the contents.
type responses struct {
	secrets []int
	revoked [tokenCount][]bool
}

func collectResponses(ctx context.Context, m *machine, admin string, tokens [tokenCount]string) (r responses) {
	for {
		if secret, err := readSecret(m, admin); err == nil {
			r.secrets = append(r.secrets, secret)
		}
		for i, token := range tokens {
			if revoked, err := isRevoked(m, token); err == nil {
				r.revoked[i] = append(r.revoked[i], revoked)
			}
		}

		select {
		case <-ctx.Done():
			return r
		case <-time.After(25 * time.Millisecond):
		}
	}
}

// watchReads checks invariant 6 while during runs, which must not change the cluster's contents.
// The nodes may fail requests, but each response must match what the model has at the end.
func watchReads(o *owner, nodes []*machine, during func()) {
	o.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	var wg sync.WaitGroup
	all := make([]responses, len(nodes))
	admin, tokens := o.token, o.tokens
	for i, m := range nodes {
		wg.Go(func() { all[i] = collectResponses(ctx, m, admin, tokens) })
	}
	during()
	cancel()
	wg.Wait()

	want := o.current()
	for i, r := range all {
		if slices.ContainsFunc(r.secrets, func(secret int) bool { return secret != want.Secret }) {
			o.t.Fatalf("invariant 6: %s returned the secrets %v, but the cluster has %+v", nodes[i], slices.Compact(r.secrets), want)
		}
		for token, revoked := range r.revoked {
			if slices.Contains(revoked, !want.Revoked[token]) {
				o.t.Fatalf("invariant 6: %s treated token %d as revoked: %v, but the cluster has %+v", nodes[i], token, slices.Compact(revoked), want)
			}
		}
	}
}
