package session

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/files"
)

// The periodic lookup must neither use up a token, nor replace one that is only denied the lookup.
func TestSinkTokenCheck(t *testing.T) {
	for uses, wantLookups := range map[int]bool{0: true, 3: false} {
		synctest.Test(t, func(t *testing.T) {
			server := &agenttest.Server{
				Login: func() (int, any) {
					return 200, fmt.Sprintf(`{"auth": {"client_token": "t", "policies": ["default"], "num_uses": %d}}`, uses)
				},
				Renew: func() (int, any) { return 403, `{"errors": ["permission denied"]}` }}
			jwt := &config.SuppliedJWT{Token: func(context.Context) (string, error) { return "jwt", nil }}
			s, err := New(&config.Config{
				Server: config.Server{Address: "http://127.0.0.1:1", Connections: server},
				Auth: &config.Auth{
					Method: config.Method{Mount: "auth/jwt", Way: jwt},
					Sinks:  []config.Sink{{Path: filepath.Join(t.TempDir(), "token"), File: files.Options{Owner: -1, Group: -1}}},
				},
			}, nil, nil, "agent", hclog.NewNullLogger())
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), agenttest.Duration)
			defer cancel()
			if err := s.Run(ctx); err != nil {
				t.Fatal(err)
			}
			if logins, _, lookups := server.Counts(); logins != 1 || (lookups > 0) != wantLookups {
				t.Errorf("num_uses=%d: %d logins and %d lookups", uses, logins, lookups)
			}
		})
	}
}
