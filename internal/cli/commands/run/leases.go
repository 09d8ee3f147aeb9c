package run

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

const revokeTimeout = 5 * time.Second

// leases returns the leases of the secrets that the program gets.
func (r *runner) leases() []lease.Issued {
	var leases []lease.Issued
	for _, path := range cli.SortedKeys(r.secrets) {
		if s := r.secrets[path]; s.hasLease() {
			leases = append(leases, s.lease)
		}
	}
	return leases
}

func (r *runner) hasLeases() bool { return len(r.leases()) > 0 }

// startRenewals renews the leases, and the token that owns them, until stop is called.
func (r *runner) startRenewals(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // the program may outlive a signal
	var running sync.WaitGroup
	running.Go(func() { keepTokenRenewed(ctx, r.client) })
	for _, s := range r.secrets {
		if s.hasLease() {
			running.Go(func() { keepRenewed(ctx, r.client, s.response) })
		}
	}

	return func() {
		cancel()
		running.Wait()
	}
}

// keepTokenRenewed does nothing if the token may not look itself up.
func keepTokenRenewed(ctx context.Context, client *api.Client) {
	self, err := client.Auth().Token().LookupSelfWithContext(ctx)
	if err != nil || self == nil {
		return
	}
	if auth, err := cli.TokenAsAuth(self, client.Token()); err == nil {
		keepRenewed(ctx, client, auth)
	}
}

// keepRenewed renews a lease or the client's token until it expires or ctx is canceled. It avoids api.LifetimeWatcher, which
// retries without a pause when a renewal fails near the end of a lease.
func keepRenewed(ctx context.Context, client *api.Client, secret *api.Secret) {
	renew := func() (*api.Secret, error) { return client.Sys().RenewWithContext(ctx, secret.LeaseID, 0) }
	if secret.LeaseID == "" {
		renew = func() (*api.Secret, error) { return client.Auth().Token().RenewSelfWithContext(ctx, 0) }
	}

	ttl, renewable := leaseTerms(secret)
	expiry := time.Now().Add(ttl)
	if secret.LeaseID != "" {
		// A short program must not exit with a renewal in flight, which could undo the shortening in lease.Revoke.
		if !timing.Sleep(ctx, ttl*2/3) {
			return
		}
	}

	for renewable {
		wait := min(time.Second+ttl/20, 10*time.Second) // applies if the renewal fails
		renewed, err := renew()
		if err == nil && renewed != nil {
			ttl, renewable = leaseTerms(renewed)
			expiry = time.Now().Add(ttl)
			wait = ttl * 2 / 3
		}

		if time.Until(expiry) <= wait {
			return
		}
		if !timing.Sleep(ctx, wait) {
			return
		}
	}
}

// leaseTerms returns the TTL of the token or lease in a response, and whether it can be renewed.
func leaseTerms(secret *api.Secret) (ttl time.Duration, renewable bool) {
	if secret.Auth != nil {
		return throttle.Seconds(secret.Auth.LeaseDuration), secret.Auth.Renewable
	}
	return throttle.Seconds(secret.LeaseDuration), secret.Renewable
}

// revoke revokes leases, and warns of each one that may remain.
func (r *runner) revoke(leases []lease.Issued) {
	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()

	isTokenInvalid := false
	for _, failure := range lease.Revoke(ctx, r.client, leases) {
		if remote.IsInvalidToken(failure.Err) {
			isTokenInvalid = true
			continue
		}
		r.WarnOf(cli.Responsef("Could not revoke the lease for %s, so its secret may still work: %w", failure.Path, failure.Err))
	}

	if isTokenInvalid {
		r.Note("The token has expired or was revoked, so the server revokes its leases.")
	}
}
