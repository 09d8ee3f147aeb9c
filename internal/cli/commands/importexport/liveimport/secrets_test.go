package liveimport

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// startKV starts a fake server with one mount, kv/. It stores each write, unless the path is denied.
func startKV(t *testing.T, mountType, version, denied string) *api.Client {
	var stored sync.Map
	stored.Store("auth/token/lookup-self", map[string]any{})
	stored.Store("sys/mounts", map[string]any{"kv/": map[string]any{
		"type": mountType, "options": map[string]any{"version": version}, "config": map[string]any{},
	}})
	stored.Store("kv", map[string]any{"keys": []string{"a"}})

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := strings.Trim(strings.TrimPrefix(r.URL.Path, "/v1"), "/")
		data, exists := stored.Load(path)
		switch {
		case path == denied:
			http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
		case r.Method == http.MethodPut:
			var body map[string]any
			if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
				t.Error(err)
			}
			stored.Store(path, body)
		case !exists:
			http.Error(w, `{"errors":[]}`, http.StatusNotFound)
		default:
			if err := json.NewEncoder(w).Encode(map[string]any{"data": data}); err != nil {
				t.Error(err)
			}
		}
	}))
	t.Cleanup(server.Close)

	client, err := api.NewClient(&api.Config{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func putSecret(t *testing.T, client *api.Client, data map[string]any) {
	t.Helper()
	if _, err := client.Logical().Write("kv/a", data); err != nil {
		t.Fatal(err)
	}
}

func syncOnce(t *testing.T, from, to *api.Client) *Mirror {
	t.Helper()
	m := New(Config{From: from, To: to, Progress: func(text string) { t.Error(text) }})
	if _, err := m.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestEventsSkipMountsThatAreNotCopied(t *testing.T) {
	for name, to := range map[string]*api.Client{
		"copied":   startKV(t, "kv", "1", ""),
		"refused":  startKV(t, "transit", "", ""),
		"withheld": startKV(t, "kv", "1", "sys/mounts/kv/tune"),
	} {
		from := startKV(t, "kv", "1", "")
		m := syncOnce(t, from, to)

		putSecret(t, from, map[string]any{"key": "value"})
		m.handleEvent(t.Context(), "kv/a")
		if got, err := read(t.Context(), to, "kv/a"); err != nil || (got != nil) != (name == "copied") {
			t.Errorf("the %s mount has %v: %v", name, got, err)
		}
	}
}

func TestRefusesAnotherKVVersion(t *testing.T) {
	for _, c := range []struct {
		from, to string
		copied   int
	}{{"2", "1", 0}, {"2", "", 0}, {"1", "2", 0}, {"", "1", 1}, {"2", "2", 1}} {
		m := syncOnce(t, startKV(t, "kv", c.from, ""), startKV(t, "kv", c.to, ""))
		if got := len(m.report.Mounts); got != c.copied {
			t.Errorf("version %q to %q: %d mounts were copied, want %d", c.from, c.to, got, c.copied)
		}
	}
}

func TestExtraKeysAreKeptAndReportedAfterRestart(t *testing.T) {
	from, to := startKV(t, "kv", "1", ""), startKV(t, "kv", "1", "")
	putSecret(t, from, map[string]any{"shared": "1"})
	syncOnce(t, from, to)
	if m := syncOnce(t, from, to); m.writes != 0 {
		t.Errorf("%d writes without a change", m.writes)
	}

	putSecret(t, to, map[string]any{"shared": "1", "added": "1"})
	m := syncOnce(t, from, to)
	for _, value := range []string{"1", "2"} {
		putSecret(t, from, map[string]any{"shared": value})
		report, err := m.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		if !strings.Contains(fmt.Sprint(report.Lost), "kv/a") {
			t.Errorf("the report has %v", report.Lost)
		}
		if got, err := read(t.Context(), to, "kv/a"); err != nil || got["added"] != "1" {
			t.Errorf("kv/a is %v: %v", got, err)
		}
	}
}

func TestCopyOfSecretsStaysInsideTheMount(t *testing.T) {
	for _, name := range clitest.UnaddressableNames() {
		old := clitest.Serve(t, map[string]clitest.Response{
			"GET kv?list=true": clitest.OK(`{"data":{"keys":["a","` + name + `"]}}`),
			"GET kv/a":         clitest.OK(`{"data":{"key":"value"}}`),
		})
		old.MaxRequests = 20

		kv := mountFrom(t, old)
		if err := kv.copySecrets(t.Context()); err != nil {
			t.Fatalf("%q: %v", name, err)
		}

		if lost := fmt.Sprint(kv.report.Lost); !strings.Contains(lost, "cannot use kv/"+name) {
			t.Errorf("%q is not reported: %s", name, lost)
		}
		if sent := old.Lines(); !slices.Equal(sent, []string{"GET kv?list=true", "GET kv/a"}) {
			t.Errorf("%q led to the requests %q", name, sent)
		}
		if got, err := read(t.Context(), kv.to, "kv/a"); err != nil || got["key"] != "value" {
			t.Errorf("beside %q, kv/a was copied as %v: %v", name, got, err)
		}
	}
}

func TestFailedListingLeavesProgress(t *testing.T) {
	old := clitest.Serve(t, map[string]clitest.Response{
		"GET kv?list=true":      clitest.OK(`{"data":{"keys":["bad/","good/"]}}`),
		"GET kv/bad?list=true":  clitest.OK(`{"data":{"keys":["a","worse/"]}}`),
		"GET kv/good?list=true": clitest.OK(`{"data":{"keys":["a"]}}`),
		"GET kv/bad/a":          clitest.OK(`{"data":{"key":"value"}}`),
		"GET kv/good/a":         clitest.OK(`{"data":{"key":"value"}}`),

		"GET kv/bad/worse?list=true": {Status: 500, Body: `{"errors":["internal error"]}`},
	})
	kv := mountFrom(t, old)

	if err := kv.copySecrets(t.Context()); !isFatal(err) {
		t.Fatalf("got %v, want the listing's error", err)
	}
	for _, path := range []string{"kv/bad/a", "kv/good/a"} {
		if got, err := read(t.Context(), kv.to, path); err != nil || got["key"] != "value" {
			t.Errorf("%s was copied as %v: %v", path, got, err)
		}
	}
}

// mountFrom returns the copy of old's mount kv/ to a new server.
func mountFrom(t *testing.T, old *clitest.FakeServer) *mount {
	from, err := api.NewClient(&api.Config{Address: old.URL})
	if err != nil {
		t.Fatal(err)
	}

	to := startKV(t, "kv", "1", "")
	m := New(Config{From: from, To: to})
	m.report, m.reported = mountimport.NewReport(false), map[string]bool{}
	return &mount{namespaceCopy: &namespaceCopy{Mirror: m, from: from, to: to}, path: "kv/"}
}
