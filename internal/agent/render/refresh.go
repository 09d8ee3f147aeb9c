package render

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/lease"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

const (
	maxRetryDelay           = lease.MaxRetryDelay
	never                   = 100 * 365 * 24 * time.Hour
	overdueRotationInterval = 5 * time.Second // how often to reread a static role whose rotation is late
	fileInterval            = 2 * time.Second // how often to reread a local file
)

// refresh reads a source once, and blocks until it should be read again. It returns an error if the read failed.
func (s *Store) refresh(token string, src *source, tokenChanged <-chan struct{}) error {
	client, err := s.clientWith(token)
	if err != nil {
		return err
	}

	if src.kind == certificate {
		return s.refreshCertificate(client, src, tokenChanged)
	}

	if inherited, ok := s.takeInherited(src, client.Token()); ok {
		s.publishIssued(src, inherited)
		s.waitForRefresh(src, tokenChanged, time.After(time.Until(inherited.due)))
		return nil
	}

	resumed, err := s.resumeCachedLease(client, src)
	if err != nil {
		return err
	}

	var eventPath string
	if adopted := s.takeAdopted(src); adopted != nil {
		resumed = adopted
		eventPath = src.path
	}

	var value any = resumed
	if resumed == nil {
		value, eventPath, err = s.fetch(src.ctx, client, src.query)
		if err != nil {
			return err
		}
	}

	secret, _ := value.(*api.Secret)
	leased := secret != nil && secret.LeaseID != ""
	hasToken := secret != nil && secret.Auth != nil
	if leased || src.kind == write || hasToken {
		src.issues.Record()
	}
	if leased { // cache the lease first, because the agent may exit as soon as the templates get the secret
		s.diskCache.Put(recordName(src), lease.Record{Secret: secret, Token: client.Token(), At: time.Now()})
	}

	if src.kind == write && !leased {
		created := issuedValue{value: value, token: client.Token(), due: time.Now().Add(s.refreshDelay(src, secret))}
		s.publishIssued(src, created)
		s.waitForRefresh(src, tokenChanged, time.After(time.Until(created.due)))
		return nil
	}

	s.publish(src, value, eventPath)
	switch {
	case src.kind == file:
		s.waitForRefresh(src, tokenChanged, time.After(fileInterval))
	case leased:
		s.renew(client, src, secret, tokenChanged)
	default:
		s.waitForRefresh(src, tokenChanged, time.After(s.refreshDelay(src, secret)))
	}
	return nil
}

func recordName(src *source) string { return "secret/" + src.key() }

// resumeCachedLease returns the leased secret that the previous agent cached for src. It returns nil if there is none or its lease has
// expired.
func (s *Store) resumeCachedLease(client *api.Client, src *source) (*api.Secret, error) {
	var record lease.Record
	name := recordName(src)
	if !s.diskCache.GetInherited(name, &record) {
		return nil, nil
	}

	if record.Token != client.Token() || record.Secret == nil {
		s.diskCache.Delete(name)
		return nil, nil
	}

	err := record.Resume(src.ctx, client)
	if errors.Is(err, lease.ErrExpired) {
		s.diskCache.Delete(name) // the nil result makes the caller request a new secret
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return record.Secret, nil
}

// refreshDelay returns how long to wait before rereading a value that has no lease.
func (s *Store) refreshDelay(src *source, secret *api.Secret) time.Duration {
	interval := remote.Jitter(s.config.Interval)
	if secret == nil {
		return interval
	}

	replaceAfter := func(seconds int64) time.Duration { return s.replaceAfter(throttle.Seconds(seconds)) }
	number := func(name string) int64 {
		n, _ := secret.Data[name].(json.Number)
		i, _ := n.Int64()
		return i
	}

	switch {
	case src.kind == read && IsStaticRole(secret):
		// The ttl counts down to the next rotation, so read a second after it.
		// Never wait longer than interval. If the server does not support events, only polling can detect a manual rotation.
		if number("ttl") <= 0 {
			return min(interval, overdueRotationInterval)
		}
		return min(interval, throttle.Seconds(number("ttl"))+time.Second)
	case secret.Data["rotation_period"] != nil && number("ttl") > 0:
		return throttle.Seconds(number("ttl")) + time.Second
	case secret.Auth != nil:
		return orNever(replaceAfter(int64(secret.Auth.LeaseDuration)))
	case src.kind == write && secret.Data["certificate"] != nil && number("expiration") > 0:
		return replaceAfter(number("expiration") - time.Now().Unix())
	case src.kind == write && secret.Data["secret_id"] != nil:
		return orNever(replaceAfter(number("secret_id_ttl")))
	case secret.LeaseDuration > 0:
		return min(interval, replaceAfter(int64(secret.LeaseDuration)))
	}
	return interval
}

// IsStaticRole reports whether secret holds credentials that the server rotates. Their ttl counts down to the next rotation.
func IsStaticRole(secret *api.Secret) bool {
	return secret.LeaseID == "" && secret.Data["last_vault_rotation"] != nil && secret.Data["ttl"] != nil
}

// orNever treats a lifetime of 0 as unlimited.
func orNever(lifetime time.Duration) time.Duration {
	if lifetime <= 0 {
		return never
	}
	return lifetime
}

// renew renews a lease until the lease cannot be extended or its token is replaced. In both cases a new secret is needed.
func (s *Store) renew(client *api.Client, src *source, secret *api.Secret, tokenChanged <-chan struct{}) {
	schedule := lease.New(secret.LeaseDuration, secret.Renewable, s.config.Threshold)
	for src.ctx.Err() == nil {
		due, renewable := schedule.Next()
		select { // ignore src.wake: it may hold an event from before this lease, which must not cause a new secret to be issued
		case <-due:
		case <-tokenChanged:
			return
		case <-src.ctx.Done():
			return
		}
		if !renewable {
			return
		}

		renewed, err := client.Sys().RenewWithContext(src.ctx, secret.LeaseID, 0)
		switch {
		case err == nil && renewed != nil:
			schedule.Update(renewed.LeaseDuration, renewed.Renewable)
		case remote.IsRejected(err):
			s.logger.Info("a lease cannot be renewed: requesting a new secret", "path", src.path, "error", err)
			return
		case schedule.Expired():
			return
		default:
			s.logger.Warn("failed to renew a lease: retrying", "path", src.path, "error", err)
			schedule.ScheduleRetry()
		}
	}
}
