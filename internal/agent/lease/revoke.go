package lease

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

// shortestTTL is in seconds. An increment of 0 would request the default TTL.
const shortestTTL = 1

// Issued is a lease as the server first returned it. Its ID is empty if the secret has none.
type Issued struct {
	Path, ID  string
	renewable bool
	expiresAt time.Time // unless it was renewed; zero if the lease has no TTL
}

// Of returns the lease of a secret that was just read from path.
func Of(path string, secret *api.Secret) Issued {
	l := Issued{Path: path, ID: secret.LeaseID, renewable: secret.Renewable}
	if secret.LeaseDuration > 0 {
		l.expiresAt = time.Now().Add(throttle.Seconds(secret.LeaseDuration))
	}
	return l
}

// deniedError means that the token can neither revoke nor shorten a lease.
type deniedError struct {
	expiresAt time.Time // zero if unknown
}

func (e deniedError) Error() string {
	const cause = `the token needs the "update" capability on sys/leases/revoke`
	if e.expiresAt.IsZero() {
		return cause
	}
	return cause + ". The lease expires at " + e.expiresAt.UTC().Format(time.RFC3339)
}

// Failure is a lease that may remain.
type Failure struct {
	Path string
	Err  error
}

// Revoke revokes leases, whose renewals must have stopped. It does so concurrently, so that a hung database cannot starve the others.
func Revoke(ctx context.Context, client *api.Client, leases []Issued) []Failure {
	results := make([]Failure, len(leases))
	var requests sync.WaitGroup
	for i, l := range leases {
		requests.Go(func() { results[i] = Failure{l.Path, l.revoke(ctx, client)} })
	}
	requests.Wait()
	return slices.DeleteFunc(results, func(f Failure) bool { return f.Err == nil })
}

// revoke falls back to a renewal for one second, because the default policy allows renewals, but not revocations.
func (l Issued) revoke(ctx context.Context, client *api.Client) error {
	err := client.Sys().RevokeWithContext(ctx, l.ID)
	lacksCapability := remote.IsForbidden(err) && !remote.IsInvalidToken(err)
	if !lacksCapability {
		return err
	}

	status := lookUp(ctx, client, l.ID)
	if status.gone {
		return nil
	}

	neverRenewed := !l.renewable
	if l.renewable && !status.viaCache {
		renewed, err := client.Sys().RenewWithContext(ctx, l.ID, shortestTTL)
		if err == nil && renewed != nil {
			if renewed.LeaseDuration <= shortestTTL {
				return nil
			}
			return deniedError{Of(l.Path, renewed).expiresAt} // a plugin may ignore the increment
		}
		neverRenewed = remote.IsForbidden(err)
	}

	if !status.expiresAt.IsZero() || !neverRenewed {
		return deniedError{status.expiresAt}
	}
	if hasExpired := !l.expiresAt.IsZero() && time.Now().After(l.expiresAt); hasExpired {
		return nil
	}
	return deniedError{l.expiresAt}
}

// leaseStatus is what a lookup tells about a lease.
type leaseStatus struct {
	gone      bool
	expiresAt time.Time // zero if the lookup failed
	viaCache  bool      // a caching proxy shares the lease among its clients, so it must not be shortened
}

func lookUp(ctx context.Context, client *api.Client, id string) leaseStatus {
	body, _ := json.Marshal(map[string]string{"lease_id": id}) // cannot fail for strings
	response, err := client.Logical().WriteRawWithContext(ctx, "sys/leases/lookup", body)
	if response == nil {
		return leaseStatus{}
	}
	defer response.Body.Close()

	status := leaseStatus{gone: response.StatusCode == http.StatusBadRequest, viaCache: response.Header.Get("X-Cache") != ""}
	if err != nil {
		return status
	}

	var found struct {
		Data struct {
			ExpireTime time.Time `json:"expire_time"`
		} `json:"data"`
	}
	if err := response.DecodeJSON(&found); err == nil {
		status.expiresAt = found.Data.ExpireTime
	}
	return status
}
