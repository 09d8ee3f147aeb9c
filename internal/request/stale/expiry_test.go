package stale_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

const (
	fresh  = false
	cached = true
)

func (s server) countExpiry(mayCache bool) string {
	count := s.Session.Expiry.Count(s.T.Context(), mayCache)
	if count == nil {
		return "unknown"
	}
	return fmt.Sprintf("%d expired, %d expiring", count.Expired, count.Expiring)
}

func (s server) putDated(mount, name, settings string) {
	s.write(mount+"/data/"+name, `{"data":{"k":"v"}}`)
	s.write(mount+"/metadata/"+name, settings)
}

func TestOnlyTheRootNamespacesDatesCount(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.write("sys/namespaces/team", "")
		s.write("team/sys/mounts/secret", `{"type":"kv","options":{"version":"2"}}`)
		s.putDated("team/secret", "a", `{"expires_at":"1999-01-01"}`)
		s.putDated("secret", "later", `{"expires_at":"2000-01-09"}`)
		s.putDated("secret", "rotated", `{"rotate_after":"1s"}`)
		s.putDated("secret", "invalid", `{"custom_metadata":{"rotate_after":"soon"}}`)
		s.putJSON("tls", s.certificate(-day))
		time.Sleep(time.Second)
		s.equal(s.countExpiry(fresh), "0 expired, 0 expiring")

		s.putDated("secret", "past", `{"expires_at":"1999-01-01"}`)
		s.putDated("secret", "custom", `{"custom_metadata":{"expires_at":"2000-01-03"}}`)
		s.equal(s.countExpiry(fresh), "1 expired, 1 expiring")

		s.putDated("secret", "unreadable", `{"custom_metadata":{"expires_at":"2000-01-03 12:00"}}`)
		s.equal(fmt.Sprint(s.Session.Expiry.Count(s.T.Context(), fresh).Invalid), "1")
	})
}

func TestCachedCountSeesACorrection(t *testing.T) {
	for name, correct := range map[string]func(server){
		"moved":    func(s server) { s.write("secret/metadata/a", `{"expires_at":"2001-01-01"}`) },
		"cleared":  func(s server) { s.write("secret/metadata/a", `{"expires_at":""}`) },
		"deleted":  func(s server) { s.Must(s.Root, engine.Delete, "secret/data/a", "") },
		"erased":   func(s server) { s.Must(s.Root, engine.Delete, "secret/metadata/a", "") },
		"disabled": func(s server) { s.Must(s.Root, engine.Delete, "sys/mounts/secret", "") },
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, storage.NewMem(), func(s server) {
				s.putDated("secret", "a", `{"expires_at":"2000-01-01T00:01:00Z"}`)
				s.equal(s.countExpiry(cached), "0 expired, 1 expiring")

				time.Sleep(time.Minute)
				s.putJSON("a", "a new version")
				s.equal(s.countExpiry(cached), "1 expired, 0 expiring")

				correct(s)
				s.equal(s.countExpiry(cached), "0 expired, 0 expiring")
			})
		})
	}
}

func TestCorrectionOfMoreSecretsThanAScanRemembers(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		const secrets = 150
		for i := range secrets {
			s.putDated("secret", fmt.Sprintf("%03d", i), `{"expires_at":"1999-01-01"}`)
		}

		for i := range secrets {
			s.equal(s.countExpiry(cached), fmt.Sprint(secrets-i, " expired, 0 expiring"))
			s.Must(s.Root, engine.Delete, fmt.Sprintf("secret/data/%03d", i), "")
		}
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring")

		for i := range secrets {
			s.putJSON(fmt.Sprintf("%03d", i), "again")
		}
		s.equal(s.countExpiry(fresh), "150 expired, 0 expiring")
		s.Must(s.Root, engine.Delete, "sys/mounts/secret", "")
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring")
	})
}

func TestCachedCountScansHourly(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring")
		s.write("secret/metadata/app/db", `{"expires_at":"2000-01-03"}`)

		time.Sleep(time.Hour)
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring") // starts a scan, and does not wait
		synctest.Wait()
		s.equal(s.countExpiry(cached), "0 expired, 1 expiring")

		s.putDated("secret", "a", `{"expires_at":"2000-01-03"}`)
		time.Sleep(2 * time.Hour)
		s.equal(s.countExpiry(cached), "0 expired, 2 expiring")
	})
}

// secretReads counts and delays the reads of secrets.
type secretReads struct {
	storage.Store
	count, delay atomic.Int64
}

func (r *secretReads) Get(ctx context.Context, key string) (storage.Entry, error) {
	if strings.HasPrefix(key, "mount/") && strings.Contains(key, "/s/") {
		r.count.Add(1)
		time.Sleep(time.Duration(r.delay.Load()))
	}
	return r.Store.Get(ctx, key)
}

func TestSlowScanOutlivesItsCaller(t *testing.T) {
	store := &secretReads{Store: storage.NewMem()}
	withServer(t, store, func(s server) {
		store.delay.Store(int64(20 * time.Second))
		began := time.Now()
		s.equal(s.countExpiry(cached), "unknown")
		s.equal(time.Since(began), "2s")

		time.Sleep(20 * time.Second)
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring")
	})
}

func TestFailedScanIsUnknown(t *testing.T) {
	store := &secretReads{Store: storage.NewMem()}
	withServer(t, store, func(s server) {
		s.equal(s.countExpiry(fresh), "0 expired, 0 expiring")

		damaged := s.storagePrefix("secret") + "s/damaged"
		s.noError(s.Store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: damaged, Value: []byte{0xff}}}}))
		s.equal(s.countExpiry(fresh), "unknown")

		reads := store.count.Load()
		s.equal(s.countExpiry(cached), "unknown")
		s.equal(store.count.Load()-reads, "0")

		s.noError(s.Store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: damaged, Delete: true}}}))
		time.Sleep(time.Minute)
		s.equal(s.countExpiry(cached), "0 expired, 0 expiring")
	})
}

// add100000ExpiredSecrets copies secret/app/db, which then has expired too.
func (s server) add100000ExpiredSecrets() {
	s.write("secret/metadata/app/db", `{"custom_metadata":{"expires_at":"1999-01-01"}}`)
	prefix := s.storagePrefix("secret") + "s/"
	e, err := s.Store.Get(s.T.Context(), prefix+"app/db")
	s.noError(err)

	for i := range 100_000 {
		s.noError(s.Store.Apply(s.T.Context(), storage.Batch{Writes: []storage.Write{{Key: fmt.Sprintf("%s%05d", prefix, i), Value: e.Value}}}))
	}
}

func TestCachedCountOf100000Secrets(t *testing.T) {
	race.SkipSlow(t)
	store := &secretReads{Store: activetest.NewLazy()}
	withServer(t, store, func(s server) {
		s.add100000ExpiredSecrets()
		s.equal(s.countExpiry(cached), "100001 expired, 0 expiring")

		reads := store.count.Load()
		s.equal(s.countExpiry(cached), "100001 expired, 0 expiring")
		s.equal(store.count.Load()-reads, "100")
	})
}

func BenchmarkExpiryCount(b *testing.B) {
	s := server{activetest.StartOn(b, activetest.NewLazy())}
	s.SetUpFixtures()
	s.add100000ExpiredSecrets()

	for _, mayCache := range []bool{fresh, cached} {
		b.Run(fmt.Sprint("cached=", mayCache), func(b *testing.B) {
			for b.Loop() {
				s.equal(s.countExpiry(mayCache), "100001 expired, 0 expiring")
			}
		})
	}
}
