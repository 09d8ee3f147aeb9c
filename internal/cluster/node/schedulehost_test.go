package node

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/restore"
)

func TestRestoreBlockThatNamesASnapshotIsPinned(t *testing.T) {
	for url, want := range map[string]bool{"s3://b/p/": false, "s3://b/p/a.snap": true, "s3://b/p/a.snap/": true} {
		var files member.Files
		host := scheduleHost(nil, files, &restore.Source{URL: url})
		if host.RestoreBlock.Pinned != want {
			t.Errorf("%s is pinned: %t", url, !want)
		}
	}
}
