package node

import (
	"context"
	"io"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/cluster/compare"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/cluster/verify"
	"github.com/strongroom/strongroom/internal/storage"
)

// scheduleHost adapts the node for scheduled snapshots. They run in a Session, so current never returns nil.
func scheduleHost(current func() *member.Member, files member.Files, block *restore.Source) schedule.Host {
	host := schedule.Host{
		Watch:   func(w *storage.Watcher) func() { return current().Store.Watch(w) },
		Raw:     func() storage.Store { return current().Store },
		DataDir: func() string { return files.Path() },
		KeepAll: func() bool { return compare.NeedsOldBackups(context.Background(), current()) },
		ClusterID: func(ctx context.Context) (string, error) {
			name, err := current().Name(ctx)
			return name.ID, err
		},
		Verify: func(ctx context.Context, file io.ReadSeeker) error {
			return verify.CheckRestorable(ctx, current(), file)
		},
	}

	if block != nil {
		host.SelectRestore = block.Select
		host.RestoreBlock = &schedule.RestoreBlock{
			Open:      block.Open,
			Pinned:    block.IsPinned(),
			ClusterID: block.ClusterID,
		}
	}
	return host
}
