package tpm

import (
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

const approveRemedy = `unseal this node with key shares, which approves the new values. ` +
	`If it is unsealed and you have the shares, first run "vault operator seal" on it. ` +
	`If nobody has key shares, but a seal other than shamir or tpm is enrolled and healthy, ` +
	`rename this node's node-keys.json, and restart it. ` +
	`That accepts the current values. If the node stays sealed, rename the file back`

// Bindings remembers the PCR values of a node's keys, by seal name. Unlike a Seal, it outlives a configuration reload.
// It ignores keys that it cannot decode. The zero value is ready, and safe for concurrent use.
type Bindings struct {
	mu     sync.Mutex
	stored map[string][]pcr
	opened map[string][]pcr
}

// MarkStored records a key that is on the node's disk. Its values are the approved ones.
func (b *Bindings) MarkStored(name string, wrapped []byte) { b.record(&b.stored, name, wrapped) }

// MarkOpened records a key that this process has unwrapped. Its values are those of the current boot.
func (b *Bindings) MarkOpened(name string, wrapped []byte) { b.record(&b.opened, name, wrapped) }

func (b *Bindings) record(values *map[string][]pcr, name string, wrapped []byte) {
	key, err := decodeBlob(wrapped)
	if err != nil {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if *values == nil {
		*values = map[string][]pcr{}
	}
	(*values)[name] = key.pcrs
}

// CheckReplacement refuses a new key with other PCR values than the stored one, unless key holders have approved this boot.
// Nobody can approve a value that changed while the process ran.
func (b *Bindings) CheckReplacement(name string, wrapped []byte, approved bool) error {
	key, err := decodeBlob(wrapped)
	if err != nil {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if err := checkStable(b.opened[name], key.pcrs); err != nil {
		return err
	}
	if changed := changedPCRs(b.stored[name], key.pcrs); len(changed) > 0 && !approved {
		return unapprovedBootError(changed)
	}
	return nil
}

// changedPCRs returns the indexes that are in both lists, with different values.
func changedPCRs(earlier, now []pcr) (changed []uint8) {
	for _, p := range now {
		if slices.ContainsFunc(earlier, func(e pcr) bool { return e.index == p.index && e.value != p.value }) {
			changed = append(changed, p.index)
		}
	}
	return changed
}

func unapprovedBootError(changed []uint8) error {
	return failure(seal.ErrRefused, "PCR %s changed since the key was sealed: "+
		"if you updated the firmware or changed how this machine boots, %s", formatPCRs(changed), approveRemedy)
}
