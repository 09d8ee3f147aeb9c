package lease

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
)

// ErrExpired says that what was lent has ended.
var ErrExpired = errors.New("it has ended")

// ErrEmpty is the error for a successful response that lacks what was requested.
var ErrEmpty = errors.New("the server's response is empty")

// Record is a token or a secret with a lease, as the server gave it, for the time after a restart.
type Record struct {
	Secret *api.Secret `json:"secret"`
	Token  string      `json:"token,omitempty"` // that a secret was read with
	At     time.Time   `json:"at"`
}

// Resume asks the server whether it is still lent, and notes for how long. client has the token that it hangs on, or that it is.
func (l *Record) Resume(ctx context.Context, client *api.Client) error {
	s := l.Secret
	if s.Auth == nil && s.Renewable {
		renewed, err := client.Sys().RenewWithContext(ctx, s.LeaseID, 0)
		if err == nil && (renewed == nil || renewed.LeaseDuration <= 0) {
			return ErrExpired
		}
		if err == nil {
			s.LeaseDuration, s.Renewable = renewed.LeaseDuration, renewed.Renewable
		}
		return expiredIfDenied(err)
	}
	token, err := client.Auth().Token().LookupSelfWithContext(ctx)
	if err != nil {
		return expiredIfDenied(err)
	}
	if token == nil {
		return ErrEmpty
	}
	if s.Auth == nil {
		if s.LeaseDuration -= int(time.Since(l.At).Seconds()); s.LeaseDuration <= 0 {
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
