package lease

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
)

// ErrExpired means that a token or lease has expired or was revoked.
var ErrExpired = errors.New("the token or lease has expired or was revoked")

// ErrEmpty means that a request succeeded, but the response lacks the requested data.
var ErrEmpty = errors.New("the server's response is empty")

// Record is a token or leased secret as the server returned it, saved for use after a restart.
type Record struct {
	Secret *api.Secret `json:"secret"`
	Token  string      `json:"token,omitempty"` // the token that read the secret
	At     time.Time   `json:"at"`
}

// Resume checks with the server that the token or lease is still valid, and updates its remaining TTL. The client must use the
// recorded token or, for a lease, the token that owns the lease.
// For a non-renewable lease, it checks only the token and the recorded expiry, so it misses a revocation of the lease.
func (l *Record) Resume(ctx context.Context, client *api.Client) error {
	s := l.Secret
	isLease := s.Auth == nil
	if isLease && s.Renewable {
		renewed, err := client.Sys().RenewWithContext(ctx, s.LeaseID, 0)
		if err != nil {
			return expiredIfDenied(err)
		}
		if renewed == nil || renewed.LeaseDuration <= 0 {
			return ErrExpired
		}
		s.LeaseDuration, s.Renewable = renewed.LeaseDuration, renewed.Renewable
		return nil
	}

	token, err := client.Auth().Token().LookupSelfWithContext(ctx)
	if err != nil {
		return expiredIfDenied(err)
	}
	if token == nil {
		return ErrEmpty
	}

	if isLease {
		s.LeaseDuration -= int(time.Since(l.At).Seconds())
		if s.LeaseDuration <= 0 {
			return ErrExpired
		}
		return nil
	}

	ttl, _ := token.Data["ttl"].(json.Number)
	seconds, err := ttl.Int64()
	if err != nil {
		return err
	}
	s.Auth.LeaseDuration = int(seconds)
	s.Auth.Renewable, _ = token.Data["renewable"].(bool)
	return nil
}

func expiredIfDenied(err error) error {
	if remote.IsRejected(err) {
		return errors.Join(ErrExpired, err)
	}
	return err
}
