package liveimport

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// When a secret is deleted on the old server, the new server's copy is deleted too. A secret that was created or modified on the
// new server is kept.
func TestDeletesOnlyWhatWasCopied(t *testing.T) {
	var dstData map[string]any
	deleted := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodDelete:
			deleted++
			w.WriteHeader(http.StatusNoContent)
		case dstData == nil:
			http.Error(w, `{"errors":[]}`, http.StatusNotFound)
		default:
			if err := json.NewEncoder(w).Encode(map[string]any{"data": dstData}); err != nil {
				t.Error(err)
			}
		}
	}))
	defer server.Close()
	nothing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"errors":[]}`, http.StatusNotFound)
	}))
	defer nothing.Close()
	client := func(address string) *api.Client {
		c, err := api.NewClient(&api.Config{Address: address})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	to := client(server.URL)
	r := &namespaceCopy{Mirror: New(Config{To: to}), from: client(nothing.URL), to: to}
	r.reported, r.report = map[string]bool{}, mountimport.NewReport(false)
	for _, c := range []struct {
		why    string
		v2     bool
		copied syncState
		here   map[string]any
		want   int
	}{
		{"never copied", true, syncState{}, map[string]any{"current_version": 1}, 0},
		{"as copied", true, syncState{created: "x", version: 2}, map[string]any{"current_version": 2}, 1},
		{"written since", true, syncState{created: "x", version: 2}, map[string]any{"current_version": 3}, 0},
		{"gone here too", true, syncState{created: "x", version: 2}, nil, 0},
		{"version 1, as copied", false, stateOf(map[string]any{"a": "b"}), map[string]any{"a": "b"}, 1},
		{"version 1, written since", false, stateOf(map[string]any{"a": "b"}), map[string]any{"a": "c"}, 0},
	} {
		m := &mount{namespaceCopy: r, path: "secret/", v2: c.v2}
		apiPath, rest := "secret/app", "app"
		if c.v2 {
			apiPath, rest = "secret/metadata/app", "data/app"
		}
		m.saveState(apiPath, c.copied)
		dstData, deleted = c.here, 0
		if err := m.syncSecret(t.Context(), rest); err != nil || deleted != c.want {
			t.Errorf("%s: %d secrets were deleted, want %d: %v", c.why, deleted, c.want, err)
		}
	}
}
