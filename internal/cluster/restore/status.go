package restore

import "fmt"

// The states of a Status.
const (
	Waiting    = "waiting"     // the restore block may restore a snapshot, and has not yet
	NoSnapshot = "no-snapshot" // its bucket has none, so the cluster can be initialized
	Restored   = "restored"    // the data waits for its first unseal
)

// Status is the public state of a restore.
type Status struct {
	State    string
	Snapshot *Snapshot // if State is Restored
	Text     string    // what is happening, and what to do
}

// Status is nil unless the node is empty and has a restore block, or a restore waits for its first unseal.
func (r *Restorer) Status() *Status {
	if r.config.Node.Member() == nil {
		return r.blockStatus()
	}

	rec := r.config.Pending.record.Load()
	if rec == nil {
		return nil
	}

	var next string
	c, _, _ := r.config.Node.Member().Seal()
	switch {
	case !c.Auto():
		next = "run \"vault operator unseal\" here with that cluster's unseal keys"
	case c.SharesUnseal(): // Shamir beside an auto seal
		next = "run \"vault operator unseal\" here with that cluster's key shares"
		if !r.config.Pending.NeedsKeys() {
			next = "wait for an auto seal to unseal this server, or run \"vault operator unseal\" here with that cluster's key shares"
		}
	case r.config.Pending.NeedsKeys():
		next = "run \"vault operator unseal\" here with that cluster's recovery keys. " +
			"An uploaded snapshot requires those keys in addition to the auto seal"
	default:
		next = "wait for the auto seal to unseal this server"
	}

	return &Status{Restored, &rec.Snapshot, fmt.Sprintf("This server was restored from %s. If that is the right snapshot, %s. "+
		"Other nodes can join afterwards. If it is the wrong snapshot, or you lack its keys, %s.",
		rec.Snapshot, next, startOver)}
}

func (r *Restorer) blockStatus() *Status {
	if r.config.Source == nil || r.hasCluster() || r.config.Volume.Notice() != nil {
		return nil
	}

	empty, reason, _ := r.progress.get()
	if empty && r.config.Joiner.PeerHasData() {
		return nil
	}
	if empty {
		return &Status{State: NoSnapshot, Text: "No snapshot was found in the restore block's bucket, " +
			"so you can initialize this cluster. If you expected a snapshot, check the url setting in that block first."}
	}
	return &Status{State: Waiting, Text: waitingText(reason)}
}

func waitingText(reason string) string {
	return "This server is configured with a restore block, and is waiting for the restore: " + reason +
		". The server's log has the details."
}
