package restore

import "fmt"

// The states of a Status.
const (
	Waiting  = "waiting"  // the restore block may restore a snapshot, and has not yet
	Restored = "restored" // the data waits for its first unseal
)

// Status is what anyone may know of a restore.
type Status struct {
	State    string
	Snapshot *Snapshot // if State is Restored
	Text     string    // what is happening, and what to do
}

// Status is nil unless a restore is expected, or waits for its first unseal.
func (r *Restorer) Status() *Status {
	if r.config.Node.Member() == nil {
		return r.blockStatus()
	}
	rec := r.config.Pending.record.Load()
	if rec == nil {
		return nil
	}
	next := "run \"vault operator unseal\" here with that cluster's unseal keys"
	switch {
	case r.config.Seal == nil:
	case r.config.Pending.NeedsKeys():
		next = "run \"vault operator unseal\" here with that cluster's recovery keys. The auto seal does not open an uploaded snapshot without them"
	default:
		next = "wait for the auto seal to open it"
	}
	return &Status{Restored, &rec.Snapshot, fmt.Sprintf("This server was restored from %s. If you expect that snapshot, %s. Other nodes can join afterwards. If it is the wrong snapshot, or you lack its keys, %s.",
		rec.Snapshot, next, startOver)}
}
