// Package repair brings data that earlier releases stored up to date. It runs on the active node: after an unseal or a failover,
// after a restore, and after an import. Every repair is idempotent, commits small batches, and writes nothing if the data is current.
// It writes only what the previous release can read, because a node of that release may become active again.
//
// Other old data is handled where it is read. A standby, a loaded snapshot or an offline command sees it before any repair could run:
//
//   - an unchanged default policy with an old text, in policy.Current;
//   - old snapshots, receipts and exports, in the packages that read those files.
//
// Or a repair would have to read every namespace, mount or entity before the first request:
//
//   - an alias that has only its legacy index key, in identity's aliasOwner;
//   - an AppRole role ID without its folded index key, in approle's unfoldedRoles;
//   - two custom tokens with the same value, in token's Revoke;
//   - second factors of unfinished enrolments and merged entities, in mfa;
//   - KV authors and expiry dates, policy options and identity index keys that have outlived their record.
//
// Or the stored data lacks a fact, which only a request or the external system supplies:
//
//   - the spelling of a password policy's name, in sys;
//   - whether an LDAP engine's userattr was chosen, and which MySQL accounts a role or a lease has;
//   - which tokens and policies belong to an import that was interrupted before imports were atomic, in storageimport.
//
// The records that compare a cluster with its backups are brought up to date by changes.CatchUp, before a node records that it leads.
package repair

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
)

// BeforeServing runs the repairs that requests depend on. Its cost must not grow with the data, because it delays every failover.
func BeforeServing(ctx context.Context, store storage.Store) error {
	if err := addSystemMounts(ctx, store); err != nil {
		return fmt.Errorf("repair: add missing system mounts to the mount table: %w", err)
	}
	return nil
}

// Background runs the repairs that no request waits for. It is safe for concurrent use.
type Background struct {
	Store storage.Store

	done atomic.Bool
}

// Run is a lease.Job. Once it has succeeded, it reads nothing until the next call of Reset.
func (b *Background) Run(ctx context.Context) (repaired int, err error) {
	if alreadyDone := b.done.Swap(true); alreadyDone { // set first, so that a concurrent Reset is not lost
		return 0, nil
	}

	repaired, err = requeuePostponedLeases(ctx, b.Store)
	if err != nil {
		b.Reset()
		return repaired, fmt.Errorf("repair: requeue postponed leases: %w", err)
	}
	return repaired, nil
}

// Reset makes the next Run check the data again. Call it after an import has added data.
func (b *Background) Reset() { b.done.Store(false) }
