package doctor

import "time"

// Outage is what anyone can learn from a node that cannot serve the report. Such a node cannot check a token either.
type Outage struct {
	Address                        string
	Err                            error // the cause, if no other field has it
	Uninitialized, Removed, Sealed bool
	NoLeader, AuditFails, Denied   bool
	Damaged                        bool      // a data file of this node
	RefusesLeader                  bool      // its data is from another history, with more voters
	Keys                           Keys      // zero if unknown
	FailingSeals                   []Reading // of this node
	FullDisk                       string    // the server's sentence about a full disk, or ""
}

// NeedsReport is the message for each question that an Outage says nothing about.
const NeedsReport = "This needs the active node's report."

// Report returns the findings of the outage. Every other question is unknown.
func (o Outage) Report(now time.Time) Report {
	r := newReport(now)
	address := " -address=" + quote(o.Address)
	nodes, power := r.Check(Nodes), r.Check(Power)

	switch {
	case o.Removed:
		nodes.add(Critical, "node_removed", "vault operator doctor -address=<OTHER_NODE>  # to rejoin this one: docs/operations/nodes.md",
			"This node was removed from the cluster")
	case o.Uninitialized:
		nodes.add(Critical, "node_uninitialized", "vault status"+address+"  # then join, restore or initialize it", "This node has no data")
	case o.RefusesLeader:
		nodes.add(Critical, "no_leader",
			"vault operator doctor -address=<OTHER_NODE>  # then choose the data to keep: docs/operations/backup.md#volume-snapshots",
			"This node refuses different data from a leader with fewer voters, probably because a volume was reverted")
	case o.Damaged && o.Sealed: // the damage may be in its keys
		nodes.add(Critical, "node_sealed", "vault operator unseal"+address+"  # if that fails: "+damageRunbook,
			"This node is sealed, and may be unable to read its keys")
	case o.Sealed && o.Keys.Auto && !o.Keys.SharesUnseal && o.FailingSeals != nil:
		nodes.add(Critical, "node_sealed", "vault status"+address+"  # says how to repair the seal",
			"This node stays sealed until one of its seals works")
	case o.Sealed:
		nodes.add(Critical, "node_sealed", "vault operator unseal"+address,
			"This node is sealed, and only an unsealed node has the whole report")
	case o.NoLeader && o.FullDisk != "":
		nodes.add(Critical, "no_leader", rerun+"  # after you have freed space", "There is no active node")
	case o.NoLeader:
		nodes.add(Critical, "no_leader",
			"vault status -address=<OTHER_NODE>  # start each node that is down; if most are lost: docs/operations/nodes.md\n"+
				"# If a node's log reports different data: "+dataRunbook,
			"There is no active node, because this node cannot reach a quorum")
	case o.AuditFails:
		r.Check(Audit).add(Critical, "audit_failing",
			"vault operator diagnose -config=<CONFIG_FILE>  # on the active node, whose log has each device's error",
			"No audit device works on the active node, so it rejects requests")
	case o.Denied:
		nodes.add(Unknown, "permission_denied", "vault login",
			"Permission denied: the report needs a valid token with the read capability on sys/doctor")
	default:
		nodes.add(Unknown, "not_checked", "vault status"+address, "The report is unavailable: %v", o.Err)
	}

	if o.Damaged {
		power.add(Critical, "data_damaged", rerun+"  # in a minute; if the finding remains: "+damageRunbook,
			"A data file of this node is damaged")
	}
	if o.FullDisk != "" {
		r.Check(Resources).add(Critical, "disk_space", "df -h  # on every node; then free space, or enlarge the volume", "%s", o.FullDisk)
	}
	if o.Keys.Threshold > 0 && !o.Keys.Auto {
		power.add(Warning, "manual_unseal", rerun+"  # run again when a node is active",
			"A power cut needs a person, who unseals the nodes with %s", o.Keys.describeShares())
	}
	for _, s := range o.FailingSeals {
		power.add(Critical, "seal_unhealthy", "vault status"+address, "The seal %q fails on this node (%s)", s.Name, s.Text)
	}

	for i := range r.Checks {
		if c := &r.Checks[i]; c.Findings == nil {
			c.add(Unknown, "not_checked", rerun, NeedsReport)
		}
	}

	r = r.summarize()
	if r.Status == Unknown {
		r.Summary = "The cluster could not be checked."
	}
	return r
}

// ForDevelopment returns the report of a development server.
func ForDevelopment(now time.Time) Report {
	return Report{
		Status:    Development,
		Summary:   "This is a development server, so nothing was checked.",
		CheckedAt: now.UTC(),
		Checks:    []Check{},
	}
}

// ForTrial returns the report of a server in trial mode. Its backups, revocations and rotations are off on purpose.
func ForTrial(now time.Time) Report {
	const summary = "This cluster is a trial, so nothing was checked. " +
		"It takes no backups, revokes no leases and rotates no passwords. Do not use it for production."
	return Report{Status: Trial, Summary: summary, CheckedAt: now.UTC(), Checks: []Check{}}
}
