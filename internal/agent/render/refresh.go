package render

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/operator/throttle"
)

const (
	longestOutage = lease.LongestOutage
	never         = 100 * 365 * 24 * time.Hour
	overdue       = 5 * time.Second // between reads of a static role whose rotation is late
	fileInterval  = 2 * time.Second // between two looks at a file of this machine
)

// refresh reads a source once, and returns when it is to be read again. An error says that it could not be read.
func (s *Store) refresh(client *api.Client, from *source, next <-chan struct{}) error {
	if from.kind == certificate {
		return s.certify(client, from)
	}
	if before, ok := s.inherit(from, client.Token()); ok {
		s.publishIssued(from, before)
		s.rest(from, next, time.After(time.Until(before.due)))
		return nil
	}
	lent, err := s.resume(client, from)
	if err != nil {
		return err
	}
	value, place := any(lent), ""
	if lent == nil {
		if value, place, err = s.fetch(from.life, client, from.query); err != nil {
			return err
		}
	}
	secret, _ := value.(*api.Secret)
	leased := secret != nil && secret.LeaseID != ""
	if leased || from.kind == write || secret != nil && secret.Auth != nil {
		from.issues.Record()
	}
	if leased { // before anybody sees it: the agent may end at once, and the next one must find what this one has written
		s.kept.Put(record(from), lease.Lent{Secret: secret, Token: client.Token(), At: time.Now()})
	}
	if from.kind == write && !leased {
		created := issued{value: value, token: client.Token(), due: time.Now().Add(s.again(from, secret))}
		s.publishIssued(from, created)
		s.rest(from, next, time.After(time.Until(created.due)))
		return nil
	}
	s.publish(from, value, place)
	switch {
	case from.kind == file:
		s.rest(from, next, time.After(fileInterval))
	case leased:
		s.renew(client, from, secret, next)
	default:
		s.rest(from, next, time.After(s.again(from, secret)))
	}
	return nil
}

// record is the name of a leased secret in the file that outlives the agent.
func record(from *source) string { return "secret/" + from.key() }

// resume is the secret that was leased for a source before a restart, if it still is; nil: it is not, or there was none.
func (s *Store) resume(client *api.Client, from *source) (*api.Secret, error) {
	var lent lease.Lent
	name := record(from)
	if !s.kept.Left(name, &lent) {
		return nil, nil
	}
	err := lease.ErrOver
	if lent.Token == client.Token() && lent.Secret != nil {
		err = lent.Resume(from.life, client)
	}
	switch {
	case err == nil:
		return lent.Secret, nil
	case errors.Is(err, lease.ErrOver):
		s.kept.Drop(name) // it is read anew
		return nil, nil
	}
	return nil, err
}

// again returns how long a value without a lease is used before it is read again.
func (s *Store) again(from *source, secret *api.Secret) time.Duration {
	interval := remote.Around(s.config.Interval)
	if secret == nil {
		return interval
	}
	share := func(seconds int64) time.Duration { return s.share(throttle.Seconds(seconds)) }
	number := func(name string) int64 {
		n, _ := secret.Data[name].(json.Number)
		i, _ := n.Int64()
		return i
	}
	switch {
	case from.kind == read && isStaticRole(secret):
		// The interval applies too: a server without events does not report a manual rotation.
		if number("ttl") <= 0 {
			return min(interval, overdue)
		}
		return min(interval, throttle.Seconds(number("ttl"))+time.Second)
	case secret.Data["rotation_period"] != nil && number("ttl") > 0:
		return throttle.Seconds(number("ttl")) + time.Second
	case secret.Auth != nil:
		return orNever(share(int64(secret.Auth.LeaseDuration)))
	case from.kind == write && secret.Data["certificate"] != nil && number("expiration") > 0:
		return share(number("expiration") - time.Now().Unix())
	case from.kind == write && secret.Data["secret_id"] != nil:
		return orNever(share(number("secret_id_ttl")))
	case secret.LeaseDuration > 0:
		return min(interval, share(int64(secret.LeaseDuration)))
	}
	return interval
}

// isStaticRole reports whether secret holds credentials that the server rotates. Their ttl counts down to the next rotation.
func isStaticRole(secret *api.Secret) bool {
	return secret.LeaseID == "" && secret.Data["last_vault_rotation"] != nil && secret.Data["ttl"] != nil
}

// orNever treats a lifetime of 0 as unlimited.
func orNever(lifetime time.Duration) time.Duration {
	if lifetime <= 0 {
		return never
	}
	return lifetime
}

// renew keeps a lease alive until another secret is needed: the lease cannot go on, or the token that it hangs on is replaced.
func (s *Store) renew(client *api.Client, from *source, secret *api.Secret, next <-chan struct{}) {
	life := lease.New(secret.LeaseDuration, secret.Renewable, s.config.Threshold)
	for from.life.Err() == nil {
		due, renewable := life.Next()
		select { // not from.wake: an event from before the lease existed must not replace it
		case <-due:
		case <-next:
			return
		case <-from.life.Done():
			return
		}
		if !renewable {
			return
		}
		renewed, err := client.Sys().RenewWithContext(from.life, secret.LeaseID, 0)
		switch {
		case err == nil && renewed != nil:
			life.Renewed(renewed.LeaseDuration, renewed.Renewable)
		case remote.Denied(err):
			s.logger.Info("a lease cannot be renewed: reading the secret anew", "path", from.path, "error", err)
			return
		case life.Over():
			return
		default:
			s.logger.Warn("a lease could not be renewed: trying again", "path", from.path, "error", err)
			life.Retry()
		}
	}
}
