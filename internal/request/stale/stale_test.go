package stale_test

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

const day = 24 * time.Hour

// server has the version 2 secret secret/app/db and the version 1 mount old/. Its clock starts on 2000-01-01.
type server struct{ *activetest.Server }

func withServer(t *testing.T, store storage.Store, test func(s server)) {
	synctest.Test(t, func(t *testing.T) {
		s := server{activetest.StartOn(t, store)}
		s.SetUpFixtures()
		s.write("sys/mounts/old", `{"type":"kv"}`)
		test(s)
	})
}

func (s server) write(path, body string) { s.Must(s.Root, engine.Update, path, body) }

func (s server) read(path string) map[string]any {
	return activetest.Data(s.T, s.Must(s.Root, engine.Read, path, ""))
}

func (s server) noError(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

func (s server) equal(got any, want string) {
	s.T.Helper()
	if fmt.Sprint(got) != want {
		s.T.Errorf("\n got %v\nwant %s", got, want)
	}
}

func (s server) flush() { s.noError(s.Session.Stale.Recorder.Flush(s.T.Context())) }
func (s server) check() { s.noError(s.Session.Stale.Check(s.T.Context())) }

func (s server) stopFor(d time.Duration) {
	s.Session.Close()
	time.Sleep(d)
	s.Reopen()
}

// runDays checks once a day. In between the server is stopped, because its other jobs wake every second.
func (s server) runDays(n int) {
	for range n {
		s.check()
		s.stopFor(day)
	}
}

// findings returns "path reason date" of each entry.
func (s server) findings(token, params string) (rows []string) {
	for _, entry := range activetest.Data(s.T, s.Must(token, engine.Read, "sys/kv/stale", params))["secrets"].([]any) {
		e := entry.(map[string]any)
		rows = append(rows, strings.TrimSpace(fmt.Sprintln(e["path"], e["reason"], e["date"])))
	}
	return rows
}

func (s server) putJSON(name string, value any) {
	body, err := json.Marshal(map[string]any{"data": map[string]any{"tls.crt": value}})
	s.noError(err)
	s.write("secret/data/"+name, string(body))
}

func (s server) certificate(validFor time.Duration) string {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "example.com"}, NotAfter: time.Now().Add(validFor)}
	der, err := x509.CreateCertificate(strings.NewReader(strings.Repeat("x", 64)), template, template, key.Public(), key)
	s.noError(err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestOnlyDataReadsCount(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.read("secret/metadata/app/db")
		s.read("secret/subkeys/app/db")
		s.read("sys/kv/stale")
		s.Fails(engine.NotFound, "", s.Root, engine.Read, "secret/data/app/db", `{"version":7}`)
		s.Fails(engine.Denied, "", s.Grant("other", `path "x" { capabilities = ["read"] }`), engine.Read, "secret/data/app/db", "")
		s.Must(s.Root, engine.Delete, "secret/data/app/db", "")
		s.read("secret/data/app/db")
		s.check()
		for range 2 { // the second secret of this name starts without a read, and its own read is not a repeat
			s.putJSON("app/db", "v")
			s.equal(s.read("secret/metadata/app/db")["last_read"], "<nil>")
			s.read("secret/data/app/db")
			s.flush()
			s.equal(s.read("secret/metadata/app/db")["last_read"], "2000-01-01")
			s.Must(s.Root, engine.Delete, "secret/metadata/app/db", "")
		}
		s.write("old/a", `{"k":"v"}`)
		s.read("old/a")
		s.Must(s.Root, engine.Delete, "old/a", "")
		s.flush()
		s.equal(s.CountKeys("mount/"), "0")
	})
}

func TestReadsCostOneRoutineWriteADay(t *testing.T) {
	store := &activetest.CountingStore{Store: storage.NewMem()}
	withServer(t, store, func(s server) {
		s.write("old/a", `{"k":"v"}`)
		time.Sleep(2 * time.Minute)
		batches, routine := store.Batches.Load(), store.Routine.Load()
		s.read("secret/data/app/db")
		s.read("old/a")
		s.equal(store.Batches.Load()-batches, "0")
		s.flush()
		s.stopFor(0) // forgets what it has reported
		s.read("old/a")
		time.Sleep(2 * time.Hour)

		const clockRecords = 2 // one an hour
		s.equal(store.Batches.Load()-batches-clockRecords, "1")
		s.equal(store.Routine.Load()-routine-clockRecords, "1")
	})
}

func TestUnreadCountsOnlyTrackedDays(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		const threeDays = `{"unread_days":3}`
		s.write("old/read", `{"k":"v"}`)
		s.write("old/recreated", `{"k":"v"}`)
		s.runDays(1)
		s.read("old/read")
		s.runDays(2)
		s.equal(s.findings(s.Root, threeDays), "[]")
		s.Must(s.Root, engine.Delete, "old/recreated", "")
		s.write("old/recreated", `{"k":"v"}`)
		s.runDays(1)
		s.write("old/new", `{"k":"v"}`)
		s.equal(s.findings(s.Root, threeDays), "[secret/app/db unread 2000-01-01]")
		s.equal(s.findings(s.Root, `{"unread_days":0}`), "[]")
		s.write("sys/mounts/old/tune", `{"options":{"version":"2"}}`)
		s.runDays(1)
		s.read("secret/data/app/db") // still in memory
		s.equal(s.findings(s.Root, threeDays), "[old/read unread 2000-01-02]")

		for _, loseReads := range []func(){func() { s.stopFor(2 * day) }, func() { s.Session.Stale.Recorder.MarkGap() }} {
			loseReads()
			restart := engine.DayOf(time.Now()).String()
			s.equal(s.findings(s.Root, threeDays), "[]")
			s.runDays(3)
			s.equal(s.findings(s.Root, threeDays), "[]")
			s.runDays(1)
			s.equal(s.findings(s.Root, `{"unread_days":3,"path":"secret"}`), "[secret/app/db unread "+restart+"]")
		}
	})
}

func TestRotationAndExpiry(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		for name, settings := range map[string]string{
			"a": `{"rotate_after":"2d"}`, "a/b": `{"expires_at":"2000-01-03"}`,
			"ab":         `{"custom_metadata":{"rotate_after":"2d","expires_at":"2000-01-03T02:00:00+02:00"}}`,
			"invalid":    `{"custom_metadata":{"rotate_after":"yearly"}}`,
			"overridden": `{"rotate_after":"9d","custom_metadata":{"rotate_after":"1d"}}`,
		} {
			s.write("secret/metadata/"+name, settings)
			s.putJSON(name, "v")
		}
		s.stopFor(2*day - time.Second)
		s.equal(s.findings(s.Root, ""), "[secret/a/b expiring 2000-01-03 secret/ab expiring 2000-01-03 secret/invalid invalid_setting]")
		time.Sleep(time.Second)
		s.equal(s.findings(s.Root, `{"path":"secret/a/"}`), "[secret/a rotation_due 2000-01-03 secret/a/b expired 2000-01-03]")
		s.equal(s.findings(s.Root, `{"path":"secret/ab"}`), "[secret/ab expired 2000-01-03 secret/ab rotation_due 2000-01-03]")
		page := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/kv/stale", `{"limit":2}`))
		s.equal([]any{len(page["secrets"].([]any)), page["total"], page["truncated"]}, "[2 5 true]")
		s.equal(s.findings(s.Root, `{"limit":2}`), "[secret/a/b expired 2000-01-03 secret/ab expired 2000-01-03]")
		s.equal(s.read("secret/data/a/b")["data"], "map[tls.crt:v]")

		s.equal(len(s.Must(s.Root, engine.Read, "sys/kv/stale", `{"path":"secret/data/a","unread_days":0}`).Warnings), "1")

		s.putJSON("a", "rotated")
		s.Must(s.Root, engine.Patch, "secret/metadata/a/b", `{"expires_at":null}`)
		s.Must(s.Root, engine.Delete, "secret/data/ab", "")
		s.equal(s.findings(s.Root, ""), "[secret/invalid invalid_setting]")
		for _, params := range []string{`{"limit":0}`, `{"limit":10001}`, `{"unread_days":-1}`, `{"expires_within":30}`, `{"path":"cubbyhole"}`, `{"path":"none"}`} {
			s.Fails(engine.Invalid, "", s.Root, engine.Read, "sys/kv/stale", params)
		}
	})
}

func TestExpiringSecrets(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.putJSON("cert", s.certificate(20*day))
		for name, settings := range map[string]string{
			"custom": `{"custom_metadata":{"expires_at":"2000-01-03"}}`,
			"later":  `{"expires_at":"2000-01-08T00:00:01Z"}`,
			"past":   `{"expires_at":"1999-01-01"}`,
			"week":   `{"expires_at":"2000-01-08"}`,
		} {
			s.putJSON(name, "v")
			s.write("secret/metadata/"+name, settings)
		}

		const (
			cert   = "secret/cert certificate_expiring 2000-01-21"
			custom = "secret/custom expiring 2000-01-03"
			later  = "secret/later expiring 2000-01-08"
			past   = "secret/past expired 1999-01-01"
			week   = "secret/week expiring 2000-01-08"
		)
		for params, want := range map[string][]string{
			``:                         {cert, custom, past, week},
			`{"expires_within":"10d"}`: {custom, later, past, week},
			`{"expires_within":"3d"}`:  {custom, past},
			`{"expires_within":0}`:     {past},
			`{"limit":1}`:              {past},
			`{"limit":3}`:              {custom, past, week},
		} {
			if got := s.findings(s.Root, params); !slices.Equal(got, want) {
				t.Errorf("with %s, got %q, want %q", params, got, want)
			}
		}
	})
}

func TestEventsBeforeAndAtExpiry(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.write("secret/metadata/app/db", `{"expires_at":"2000-01-08"}`)

		for _, reason := range []string{"expiring", "expired"} {
			s.equal(s.eventsWithin(2*time.Minute, "sys/events/subscribe/*"), "[kv-v2/stale secret/metadata/app/db map[reason:"+reason+"] false]")
			s.equal(s.gauges(), "[[{namespace root} {mount_point secret/} {reason "+reason+"}] 1]")
			s.stopFor(7 * day)
		}
	})
}

func TestStoredCertificates(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
		soon, late := s.certificate(10*day), s.certificate(31*day)
		forms := []any{
			soon, late + s.certificate(20*day) + soon, map[string]any{"a": []any{1, nil, soon}},
			strings.ReplaceAll(soon, "\n", "\r\n    "), fmt.Sprintf(`{"ca":%q}`, soon), "CA=" + encode(soon),
			regexp.MustCompile(".{76}").ReplaceAllString(encode(soon), "$0\n"), soon[:100] + soon,
		}
		for _, padding := range []string{"", "\n", "\n\n"} {
			forms = append(forms, encode(padding+soon), encode(padding+"client-certificate-data: "+encode(soon)))
		}
		for _, form := range forms {
			s.putJSON("tls", form)
			if got := fmt.Sprint(s.findings(s.Root, "")); got != "[secret/tls certificate_expiring 2000-01-11]" {
				t.Errorf("got %s for %v", got, form)
			}
		}
		s.putJSON("tls", late+s.certificate(-day))
		s.equal(s.findings(s.Root, ""), "[secret/tls certificate_expired 1999-12-31]")
		s.equal(s.findings(s.Root, `{"expires_within":"32d"}`), "[secret/tls certificate_expired 1999-12-31 secret/tls certificate_expiring 2000-02-01]")
	})
}

func TestFindingsNeedReadAccess(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		for _, name := range []string{"both", "data", "metadata", "wrapped"} {
			s.putJSON(name, s.certificate(day))
			s.write("secret/metadata/"+name, `{"expires_at":"1999-01-01"}`)
		}
		allow := func(paths ...string) (rules string) {
			for _, path := range paths {
				rules += fmt.Sprintf("path %q { capabilities = [\"read\"] }\n", path)
			}
			return rules
		}
		token := s.Grant("no-list", allow("sys/kv/stale", "secret/metadata/*"))
		s.equal(s.findings(token, ""), "[]")
		s.equal(s.findings(token, `{"path":"secret/both"}`), "[secret/both expired 1999-01-01]")
		token = s.Grant("filtered", allow("sys/kv/stale", "secret/metadata/*", "visible/data")+
			`path "secret/metadata/" { capabilities = ["list"], list_scan_response_keys_filter_path = "visible/{{ .key }}" }`)
		s.equal(s.findings(token, ""), "[secret/data expired 1999-01-01]")

		const listing = `path "secret/metadata/" { capabilities = ["list"] } path "team/secret/" { capabilities = ["list"] }` + "\n"
		token = s.Grant("p", listing+allow("sys/kv/stale", "secret/+/both", "secret/data/data", "secret/metadata/metadata")+
			"path \"secret/+/wrapped\" {\ncapabilities = [\"read\"]\nmin_wrapping_ttl = \"1s\"\n}")
		s.equal(s.findings(token, ""), "[secret/both expired 1999-01-01 secret/both certificate_expiring 2000-01-02 secret/metadata expired 1999-01-01]")
		data := activetest.Data(t, s.Must(token, engine.Read, "sys/kv/stale", ""))
		s.equal([]any{data["total"], data["tracked_since"]}, "[3 map[secret/:2000-01-01]]")
		s.Fails(engine.Invalid, "is not in a KV mount", token, engine.Read, "sys/kv/stale", `{"path":"old"}`)
		s.Fails(engine.Denied, "", s.Grant("q", allow("secret/*")), engine.Read, "sys/kv/stale", "")

		s.write("sys/namespaces/team", "")
		s.write("team/sys/mounts/secret", `{"type":"kv"}`)
		for _, name := range []string{"a", "b"} {
			s.write("team/secret/"+name, fmt.Sprintf(`{"crt":%q}`, s.certificate(day)))
		}
		token = s.Grant("r", listing+allow("team/sys/kv/stale", "team/secret/a", "secret/*"))
		s.equal(activetest.Data(t, s.Must(token, engine.Read, "team/sys/kv/stale", ""))["secrets"],
			`[map[date:2000-01-02 message:certificate "example.com" in key "crt" expires at 2000-01-02T00:00:00Z mount:secret/ name:a path:secret/a reason:certificate_expiring]]`)
	})
}

// eventsWithin subscribes, and returns what arrives.
func (s server) eventsWithin(d time.Duration, path string) (got []string) {
	ctx, cancel := context.WithTimeout(s.T.Context(), d)
	defer cancel()
	sub, err := s.Session.Subscribe(ctx, &gateway.Request{Operation: engine.Read, Path: path, Token: s.Root})
	s.noError(err)
	defer sub.Close()
	for e, err := sub.Next(ctx); err == nil; e, err = sub.Next(ctx) {
		got = append(got, fmt.Sprintf("%s %s %v %t", e.Type, e.APIPath(), e.Metadata, e.Modified))
	}
	return got
}

func (s server) gauges() (got []string) {
	s.Session.Usage(s.T.Context(), func(name string, value float64, labels ...metrics.Label) {
		if name == "kv.stale_secrets" {
			got = append(got, fmt.Sprint(labels, value))
		}
	})
	return got
}

func TestEventAndGauge(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.write("secret/metadata/app/db", `{"rotate_after":"30m"}`)
		for range 2 {
			s.equal(s.eventsWithin(62*time.Minute, "sys/events/subscribe/*"), "[kv-v2/stale secret/metadata/app/db map[reason:rotation_due] false]")
			s.stopFor(0)
			s.equal(s.eventsWithin(2*time.Minute, "sys/events/subscribe/*"), "[]")
			s.equal(s.gauges(), "[[{namespace root} {mount_point secret/} {reason rotation_due}] 1]")
			s.putJSON("app/db", "rotated")
			s.check()
			s.equal(s.gauges(), "[]")
		}
		s.equal(s.eventsWithin(62*time.Minute, "sys/events/follow/*"), "[]")
		s.equal(len(s.gauges()), "1")
	})
}

func (s server) storagePrefix(mount string) string {
	return fmt.Sprint("mount/", s.read("sys/mounts/" + mount)["uuid"], "/")
}

// In old data, a secret's other records may have outlived it.
func TestRecordsOfADeletedSecret(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.write("secret/metadata/app/db", `{"rotate_after":"1h","expires_at":"1999-01-01"}`)
		s.read("secret/data/app/db")
		s.check()
		prefix := s.storagePrefix("secret")
		for key, want := range map[string]string{ // the vectors of docs/format/vectors/kv.txt
			"e/app/db": `{"created_time":"2000-01-01T00:00:00Z","rotate_after":3600000000000,"expires_at":"1999-01-01T00:00:00Z"}`,
			"r/app/db": `{"first_seen":"2000-01-01","last_read":"2000-01-01","reported":["expired"]}`,
		} {
			e, err := s.Store.Get(t.Context(), prefix+key)
			s.noError(err)
			s.equal(string(e.Value), want)
		}
		s.noError(s.Store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: prefix + "s/app/db", Delete: true}}}))
		time.Sleep(2 * time.Minute)
		s.putJSON("app/db", "new")
		metadata := s.read("secret/metadata/app/db")
		s.equal([]any{metadata["last_read"], metadata["expires_at"]}, "[<nil> <nil>]")
	})
}

// busyStore rewrites each secret right after it was read, like a client that never stops writing.
type busyStore struct {
	storage.Store
	prefix string
}

func (b busyStore) Get(ctx context.Context, key string) (storage.Entry, error) {
	e, err := b.Store.Get(ctx, key)
	if err == nil && strings.HasPrefix(key, b.prefix) {
		err = b.Apply(ctx, storage.Batch{Writes: []storage.Write{{Key: key, Value: slices.Clone(e.Value)}}})
	}
	return e, err
}

func (b busyStore) Version(ctx context.Context, key string) (uint64, error) {
	e, err := b.Get(ctx, key)
	return e.Version, err
}

func TestNoConflictWithWriters(t *testing.T) {
	withServer(t, storage.NewMem(), func(s server) {
		s.write("secret/metadata/app/db", `{"expires_at":"1999-01-01"}`)
		id := stale.SecretID{Namespace: "root", Mount: s.read("sys/mounts/secret")["uuid"].(string), Name: "app/db"}
		s.Store = busyStore{s.Store, s.storagePrefix("secret") + "s/"}
		s.stopFor(0)
		s.noError(s.Session.Stale.StoreReport(t.Context(), stale.Report{Reads: []stale.Read{{SecretID: id, Day: engine.DayOf(time.Now())}}}))
		s.check()
		s.equal(s.findings(s.Root, ""), "[secret/app/db expired 1999-01-01]")
	})
}

// heapProbe measures the heap when the first and the last secret are read.
type heapProbe struct {
	storage.Store
	sizes []int64
}

func (p *heapProbe) Get(ctx context.Context, key string) (storage.Entry, error) {
	if strings.HasSuffix(key, "/s/00000") || strings.HasSuffix(key, "/s/99999") {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		p.sizes = append(p.sizes, int64(stats.HeapAlloc))
	}
	return p.Store.Get(ctx, key)
}

func TestScanOf100000Secrets(t *testing.T) {
	race.SkipSlow(t)
	probe := &heapProbe{Store: activetest.NewLazy()}
	withServer(t, probe, func(s server) {
		s.add100000ExpiredSecrets()
		s.equal(s.read("sys/kv/stale")["total"], "100001")
		if growth := probe.sizes[1] - probe.sizes[0]; growth > 2<<20 {
			t.Errorf("the heap grew by %d bytes during the scan", growth)
		}
	})
}
