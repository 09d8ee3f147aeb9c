package verify

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"reflect"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

// CheckRestorable checks that the current keys and seals of m's cluster open a snapshot, and that its own keyring decrypts every record.
// A server never has the key shares. But if the snapshot wraps the root key exactly as the cluster does, they open both.
func CheckRestorable(ctx context.Context, m *member.Member, file io.ReadSeeker) error {
	s, err := Open(ctx, file)
	if err != nil {
		return err
	}

	current, _, err := m.Seal()
	if err != nil {
		return err
	}
	recovery, err := m.Store.Get(ctx, member.RecoveryKeyPath)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(s.Seal, current) || !bytes.Equal(s.recoveryBox, recovery.Value) {
		return schedule.ErrOldKeys
	}

	root, err := m.Barrier.RootKey(ctx)
	if err != nil {
		return err
	}
	defer root.Zero()

	if err := s.openKeyring(ctx, root); err != nil {
		return err
	}
	defer s.barrier.Seal()

	report, err := s.Verify(ctx)
	if err != nil {
		return err
	}
	if report.DamagedRecords > 0 {
		return fmt.Errorf("%d of its %d records do not decrypt; \"vault operator raft snapshot verify\" lists them",
			report.DamagedRecords, report.Records)
	}
	return nil
}
