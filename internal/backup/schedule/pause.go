package schedule

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage"
)

// PauseReason says why the named plan stores nothing, and what the owner can do. The plan must have a Conflict.
func (p Plan) PauseReason(name string) string {
	ifEmptied := "If those snapshots are gone by now, write the schedule again, even without parameters: only a write repeats this check"
	if p.S3 == nil { // a write cannot check the other nodes' directories
		ifEmptied = "This check is not repeated, so set that parameter too if those snapshots are gone from every node by now"
	}

	return fmt.Sprintf("paused, and takes no snapshots: %s. Give it %s. "+
		"To share the prefix, set allow_shared_prefix=true: neither cluster can then be restored without its cluster ID. %s",
		p.Conflict, OtherPrefix(name), ifEmptied)
}

// withPause adds the plan's pause to st. The plan records it, because a restore discards the status.
func (p Plan) withPause(st Status, name string) Status {
	if p.Conflict != "" {
		st.Bucket.Paused = true
		st.LastError = p.PauseReason(name)
	}
	return st
}

// Unpause lets a paused plan store snapshots where it is. Unlike Resume, it discards no snapshot.
func Unpause(ctx context.Context, tx *storage.Tx, name string) error {
	p, exists, err := LoadPlan(ctx, tx, name)
	if err != nil {
		return err
	}
	if !exists {
		return nil
	}

	st, err := p.loadStatus(ctx, tx, name)
	if err != nil {
		return err
	}
	if !st.Bucket.Paused {
		return nil
	}

	if p.Conflict != "" {
		p.Conflict = ""
		return p.Save(ctx, tx, name)
	}

	// Old data has the pause of a restored copy in its status.
	st.Bucket.Paused = false
	st.LastError = ""
	st.ConsecutiveErrors = 0
	st.Due = true
	return storage.PutJSON(tx, p.keys().status+name, st)
}
