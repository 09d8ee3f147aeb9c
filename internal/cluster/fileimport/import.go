package fileimport

import (
	"bufio"
	"context"
	"errors"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage/exportfile"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// Import imports r, which is a Vault or OpenBao snapshot, or an export file. keys decrypt a snapshot, and token is
// the caller's. The whole input is received and checked before any data is changed.
func (s *Snapshots) Import(
	ctx context.Context, session *active.Session, r io.Reader, token string, keys vaultstorage.Credentials, o storageimport.Options,
) (*mountimport.Report, error) {
	file := bufio.NewReader(r)
	head, _ := file.Peek(1)
	if isExport := string(head) == "{"; isExport {
		return s.importExport(ctx, session, file, token, o)
	}

	snapshot, err := vaultstorage.Open(whileAlive{ctx, file}, s.files.Path())
	if err != nil {
		return nil, AsRequestError(err)
	}
	defer snapshot.Close()
	if err := snapshot.UnsealWith(ctx, keys); err != nil {
		return nil, AsRequestError(err)
	}

	s.logger.Info("importing a snapshot from Vault or OpenBao", "records", snapshot.Len(), "dry_run", o.DryRun)
	report, err := session.Import(ctx, snapshot, o)
	s.logger.Info("the import has finished", "succeeded", err == nil)
	return report, preventForwarding(AsRequestError(err))
}

// AsRequestError converts err to an invalid-request error if the cause is the uploaded file, its seal or the unseal keys.
// Other errors are returned unchanged.
func AsRequestError(err error) error {
	for _, target := range []error{exportfile.ErrDamaged, vaultstorage.ErrDamaged, vaultstorage.ErrKeys, vaultstorage.ErrSeal} {
		if errors.Is(err, target) {
			return engine.Invalidf("%v", err)
		}
	}
	return err
}
