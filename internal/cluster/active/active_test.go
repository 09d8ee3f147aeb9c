package active_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// A new Session finds everything as the last one left it.
func TestReopen(t *testing.T) {
	s := activetest.Start(t)
	s.SetUpFixtures()
	tok, _ := s.Login(`{"policies":"reader"}`)
	s.Reopen()
	s.Must(tok, engine.Read, "secret/data/app/db", "")
}
