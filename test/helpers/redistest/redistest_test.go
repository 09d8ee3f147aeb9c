//go:build services

package redistest

import (
	"slices"
	"testing"
)

func TestRestartKeepsOnlySavedUsers(t *testing.T) {
	for _, valkey := range []bool{false, true} {
		s := New(t, Options{Valkey: valkey})
		s.RunCommand(t, "ACL", "SETUSER", "saved", "on", ">p")
		s.RunCommand(t, "ACL", "SAVE")
		s.RunCommand(t, "ACL", "SETUSER", "unsaved", "on", ">p")
		s.Restart(t)
		if got := s.Users(t); !slices.Equal(got, []string{"saved"}) || s.Login("saved", "p") != nil || s.Login("saved", "q") == nil {
			t.Errorf("valkey=%v: users %q", valkey, got)
		}
	}
}
