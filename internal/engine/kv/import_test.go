package kv

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

func TestImportReportsMetadataCAS(t *testing.T) {
	const required = "\x80\x19\x01" // field 400 is true
	m, _ := mountV2(t)
	lost := mountimporttest.Import(t, m, map[string]string{"/config": required, "/metadata/1": "\x0a\x01a" + required, "/metadata/2": "\x0a\x01b"})
	if len(lost) != 2 || !strings.Contains(lost[0], "config: imported without metadata_cas_required") || !strings.Contains(lost[1], "metadata/a: imported without metadata_cas_required") {
		t.Errorf("the report: %q", lost)
	}
}

// Vault keeps the larger of the mount's and the secret's max_versions. It ignores a 0, although that means 10 on the mount.
func TestImportKeepsTheVersionsThatVaultWouldKeep(t *testing.T) {
	for _, c := range []struct{ mount, secret, want byte }{{8, 2, 8}, {8, 9, 9}, {8, 0, 0}, {0, 2, 2}} {
		m, _ := mountV2(t)
		report := mountimporttest.Report(t, m, map[string]string{"/config": string([]byte{1 << 3, c.mount}), "/metadata/1": "\x0a\x01a" + string([]byte{7 << 3, c.secret})})
		if got := do(m, "GET metadata/a", ""); !strings.Contains(got, fmt.Sprintf(`"max_versions":%d,`, c.want)) || !report.Complete() || (len(report.Notes) > 0) != (c.want != c.secret) {
			t.Errorf("%+v: the metadata is %s, and the report %+v", c, got, report)
		}
	}
}

type failingSource struct {
	mountimport.Source
	err error
}

func (s failingSource) Get(string) ([]byte, error) { return nil, s.err }

type lossCounter struct {
	mountimport.Target
	losses int
}

func (c *lossCounter) ReportLoss(_, _ string) { c.losses++ }

func (*lossCounter) Do(context.Context, func(context.Context, *engine.Request) error) error {
	return nil
}

func TestImportDestroysOnlyMissingOrDamagedVersions(t *testing.T) {
	for _, c := range []struct {
		readErr, want error
		losses        int
	}{
		{nil, nil, 1},
		{vaultstorage.RecordError("the value was altered"), nil, 1},
		{syscall.EIO, syscall.EIO, 0},
	} {
		s := &oldSecret{path: "a", versions: map[uint64]version{1: {}}, versionKey: func(uint64) string { return "v" }}
		s.current = 1
		into := &lossCounter{}
		if err := s.store(t.Context(), failingSource{err: c.readErr}, into); !errors.Is(err, c.want) || into.losses != c.losses {
			t.Errorf("%+v: got %v and %d losses", c, err, into.losses)
		}
	}
}
