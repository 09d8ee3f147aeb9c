package storageimport

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/storage"
)

// defaultLockout is Vault's lockout duration for a mount that does not set one. The old server's configuration file may set
// another duration, but the import cannot read that file.
const defaultLockout = 15 * time.Minute

// importLockouts imports the users who are still locked out. A record's key contains the namespace, mount accessor and alias. The
// record's value is the time of the last failed login.
func (r *importRun) importLockouts(ctx context.Context, ns *oldNamespace, w *batchWriter) error {
	var locks []lockout.Lock
	err := r.eachRecord(ns.prefix+"core/login/lockedUsers/", func(name string, value []byte) error {
		id, rest, _ := strings.Cut(name, "/")
		accessor, alias, _ := strings.Cut(rest, "/")
		owner := r.byID[id]
		if owner == nil {
			return nil
		}
		i := slices.IndexFunc(owner.mounts, func(m *oldMount) bool { return m.Accessor == accessor })
		if i < 0 {
			return nil
		}

		lastFailure := time.Now().Unix()
		_ = json.Unmarshal(value, &lastFailure) // if the value cannot be parsed, the lockout starts now
		duration := defaultLockout
		if tuned := owner.mounts[i].Config.Lockout; tuned != nil {
			duration = cmp.Or(tuned.Duration, duration)
		}

		if until := time.Unix(lastFailure, 0).Add(duration); until.After(time.Now()) {
			locks = append(locks, lockout.Lock{Namespace: owner.id, Accessor: accessor, Alias: alias, Until: until})
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(locks) == 0 {
		return nil
	}

	r.report.Counts["locked users"] += len(locks)
	return w.runInBatch(ctx, func(tx *storage.Tx) error { return lockout.PutImported(ctx, tx, locks) })
}
