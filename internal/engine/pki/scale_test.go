package pki

import (
	"encoding/base64"
	"encoding/hex"
	"math/big"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// onDisk is a mount with a root, on encrypted storage as a server has it.
func onDisk(b *testing.B) *enginetest.Mounted {
	b.Helper()
	store := must1(raftstore.Open(raftstore.Config{Dir: b.TempDir(), NodeID: "a"}))
	b.Cleanup(func() { store.Close() })
	if err := store.Bootstrap(""); err != nil {
		b.Fatal(err)
	}
	<-store.Leadership()
	sealed := barrier.New(store)
	must1(sealed.Initialize(secret.NewKey()))
	m := enginetest.New(b, sealed, "pki/", Factory, nil)
	must(b, m, "PUT root/generate/internal", with("common_name", "Root", "issuer_name", "root", "key_type", "ec", "not_after", "2100-01-01T00:00:00Z"))
	must(b, m, "PUT config/crl", with("auto_rebuild", true))
	return m
}

// issued stores so many certificates and revokes the first of them, a thousand in a batch. It returns the serial numbers.
func issued(b *testing.B, m *enginetest.Mounted, certificates, revoked int) []*big.Int {
	b.Helper()
	must(b, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec"))
	leaf := cert(b, must(b, m, "PUT issue/web", with("common_name", "a.example.com")))
	authority := must1(m.Engine.(*backend).lists.issuers.issuer(b.Context(), viewOf(m), "default")).authority()
	serials := make([]*big.Int, certificates)
	for i := 0; i < certificates; {
		tx := storage.Begin(m.Store)
		v := tx.View("mount/test/")
		for end := min(i+1000, certificates); i < end; i++ {
			serials[i] = newSerial()
			leaf.SerialNumber = serials[i]
			if err := keep(v, leaf, authority); err != nil {
				b.Fatal(err)
			}
			if i < revoked {
				serial := hex.EncodeToString(serials[i].Bytes())
				if err := storage.PutJSON(v, revokedPrefix+serial, &revocation{At: 1700000000, Authority: authority, From: 1, NotAfter: leaf.NotAfter.Unix()}); err != nil {
					b.Fatal(err)
				}
				v.Put(listedKey(authority, 1, serial, 1700000000), nil)
			}
		}
		if err := tx.Commit(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	return serials
}

// rest waits until the storage has put in order what it was given: no answer is to pay for that.
func rest(tb testing.TB) {
	tb.Helper()
	last, quietSince := cpu(), time.Now()
	checked := quietSince
	poll.Until(tb, "a second with under 5% of CPU use", func() bool {
		if elapsed := time.Since(checked); elapsed >= 100*time.Millisecond {
			used := cpu()
			if checked = time.Now(); used-last > elapsed/20 {
				quietSince = checked
			}
			last = used
		}
		return checked.Sub(quietSince) >= time.Second
	})
}

// cpu is the processor time that this process has used.
func cpu() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u) // of oneself it cannot fail
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkRevocations measures OCSP answers and revocation lists with 1,000,000 certificates, of which 100,000 were revoked.
func BenchmarkRevocations(b *testing.B) {
	const certificates, revoked = 1_000_000, 100_000
	m := onDisk(b)
	serials := issued(b, m, certificates, revoked)
	e := m.Engine.(*backend)
	i := must1(e.lists.issuers.issuer(b.Context(), viewOf(m), "default"))
	rest(b)
	next := revoked / 2 // half of the questions are about revoked certificates
	ask := func() {
		next++
		leaf := *i.cert
		leaf.SerialNumber = serials[next%certificates]
		question := base64.StdEncoding.EncodeToString(must1(ocsp.CreateRequest(&leaf, i.cert, nil)))
		if der, err := e.responder.buildResponse(b.Context(), viewOf(m), question); err != nil || len(der) < 100 {
			b.Error(len(der), err)
		}
	}
	b.Run("OCSP", func(b *testing.B) {
		worst, before := time.Duration(0), cpu()
		for b.Loop() {
			start := time.Now()
			ask()
			worst = max(worst, time.Since(start))
		}
		b.ReportMetric(float64((cpu()-before).Microseconds())/float64(b.N), "µs-CPU/op")
		b.ReportMetric(worst.Seconds()*1000, "ms-worst")
	})
	b.Run("list", func(b *testing.B) {
		before := cpu()
		for b.Loop() {
			newList(b, m, revoked)
		}
		b.ReportMetric(float64((cpu()-before).Milliseconds())/float64(b.N), "ms-CPU/op")
	})
	b.Run("OCSP-meanwhile", func(b *testing.B) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			for range 5 {
				newList(b, m, revoked)
			}
		}()
		var worst time.Duration
		for b.Loop() {
			start := time.Now()
			ask()
			worst = max(worst, time.Since(start))
		}
		<-done
		b.ReportMetric(worst.Seconds()*1000, "ms-worst")
	})
}

// newList makes the next list, of so many certificates.
func newList(b *testing.B, m *enginetest.Mounted, revoked int) {
	if _, err := call(m, "GET crl/rotate", ""); err != nil {
		b.Error(err)
	}
	if resp, err := call(m, "GET crl", ""); err != nil || len(resp.Raw.Body) < 30*revoked {
		b.Error(err)
	}
}
