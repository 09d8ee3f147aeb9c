package gateway

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

func TestWrappedMarkupFitsInABatch(t *testing.T) {
	race.SkipSlow(t)
	var out Response
	out.Data = map[string]string{"file": strings.Repeat("<", storage.MaxBatch/5)}
	if payload, err := pack(&out); err != nil || len(payload) > storage.MaxBatch {
		t.Errorf("the payload has %d bytes: %v", len(payload), err)
	}
}
