package doctor

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
)

// Outage is what anyone can learn from a node that cannot serve the report. Such a node cannot check a token either.
type Outage struct {
	health.Outage // what the node has sent with its refusal

	Address                        string
	Err                            error // the cause, if no other field has it
	Uninitialized, Removed, Denied bool
	Keys                           Keys      // zero if unknown
	FailingSeals                   []Reading // of this node
	RestoreWait                    string    // the node's own explanation, if its restore block has yet to restore a snapshot
}

func (o Outage) hasFault(kind health.Kind) bool {
	return slices.ContainsFunc(o.Faults, func(f health.Fault) bool { return f.Kind == kind })
}

// NeedsReport is the message for each question that an Outage says nothing about.
const NeedsReport = "This needs the active node's report."

// Report returns the findings of the outage. Every other question is unknown.
func (o Outage) Report(now time.Time) Report {
	r := newReport(now)
	address := " -address=" + quote(o.Address)
	nodes, power := r.Check(Nodes), r.Check(Power)
	isSealed, hasNoLeader := o.Reason == health.Sealed, o.Reason == health.NoActiveNode
	isVolumeDown := slices.ContainsFunc(o.Faults, func(f health.Fault) bool { return f.IsVolumeDown() })

	switch {
	case o.Removed:
		nodes.add(Critical, "node_removed",
			"vault operator doctor -address=<OTHER_NODE>  # only if that node serves, rejoin this one: "+replaceRunbook,
			"This node was removed from the cluster")
	case o.Uninitialized && o.RestoreWait != "":
		nodes.add(Critical, "node_uninitialized", "vault status"+address+"  # shows whether it still waits. Do not initialize it",
			"This node is not initialized. %s", o.RestoreWait)
	case o.Uninitialized:
		nodes.add(Critical, "node_uninitialized",
			"# If its data directory has the subdirectory raft, keep that. It may be the only copy: "+damageRunbook+"\n"+
				"vault status"+address+"  # check that its volume is mounted, then join it. Restore or initialize only if no node has data",
			"This node is not initialized. It is empty, or its volume or its file node-identity.pem is missing")
	case o.hasFault(health.LeaderRefused):
		nodes.add(Critical, "no_leader",
			"vault operator doctor -address=<OTHER_NODE>  # then choose the data to keep: docs/operations/backup.md#if-nodes-refuse-the-leader",
			"A node refuses different data from a leader with fewer voters, probably because a volume was reverted")
	case isSealed && o.hasFault(health.DataDamaged): // the damage may be in its keys
		nodes.add(Critical, "node_sealed", "vault operator unseal"+address+"  # if that fails: "+damageRunbook,
			"This node is sealed, and may be unable to read its keys")
	case isSealed && o.Keys.Auto && !o.Keys.SharesUnseal && o.FailingSeals != nil:
		nodes.add(Critical, "node_sealed", "vault status"+address+"  # says how to repair the seal",
			"This node stays sealed until one of its seals works")
	case isSealed:
		nodes.add(Critical, "node_sealed", "vault operator unseal"+address,
			"This node is sealed, and only an unsealed node has the whole report")
	case hasNoLeader && isVolumeDown:
		nodes.add(Critical, "no_leader", rerun, "There is no active node, because too few nodes are running and can write")
	case hasNoLeader && o.hasFault(health.DataForked):
		nodes.add(Critical, "no_leader", rerun, "There is no active node, because the running nodes have different histories")
	case hasNoLeader && o.hasFault(health.DiskFull):
		nodes.add(Critical, "no_leader", rerun+"  # after you have freed space", "There is no active node")
	case hasNoLeader && o.hasFault(health.ClockWrong):
		nodes.add(Critical, "no_leader", "vault status -address=<OTHER_NODE>  # check its clock. Then start each node that is down, and unseal it",
			"There is no active node, because too few nodes are running, or none with the majority's time is unsealed")
	case hasNoLeader && o.LeadsWithoutQuorum:
		nodes.add(Critical, "no_leader",
			"# Do not recover the quorum. If this finding remains, check each node's volume: "+volumeRunbook+"\n"+
				rerun+"  # in 15 seconds, because a node that has just started may still be catching up",
			"There is no active node, because most nodes are running, but too few of them store writes")
	case hasNoLeader:
		nodes.add(Critical, "no_leader",
			"vault status -address=<OTHER_NODE>  # start each node that is down, and check the clocks and the network\n"+
				"# Keep every node's data. Only if most are lost for good: docs/operations/nodes.md#recover-from-a-lost-quorum\n"+
				"# If a node's log reports different data: "+dataRunbook,
			"There is no active node, because this node cannot reach a quorum")
	case o.Reason == health.NotAudited:
		r.Check(Audit).add(Critical, "audit_failing",
			"vault operator diagnose -config=<CONFIG_FILE>  # on the active node, whose log has each device's error",
			"No audit device works on the active node, so it rejects requests")
	case o.Denied:
		nodes.add(Unknown, "permission_denied", "vault login  # in the recommended set-up, add -method=userpass username=admin",
			"Permission denied: the report needs a valid token with the read capability on sys/doctor")
	default:
		nodes.add(Unknown, "not_checked", "vault status"+address, "The report is unavailable: %v", o.Err)
	}

	for _, fault := range o.Faults {
		o.reportFault(r, &fault)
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

func (o Outage) reportFault(r Report, fault *health.Fault) {
	switch {
	case fault.IsVolumeDown():
		f, m := Facts{Namespace: o.Namespace}, Member{Address: o.Addresses[fault.NodeID], Fault: fault}
		fix := f.commands().remount(f.mayRemount(m), m)
		r.Check(Nodes).add(Critical, "volume_unwritable", fix, "On node %s, %s", fault.NodeID, fault.Kind.Problem())
	case fault.HasKind(health.DataForked):
		r.Check(Nodes).add(Critical, "data_mismatch", adviseForked,
			"Node %s last showed a different history than another member, so either may have wrong data", fault.NodeID)
	case fault.HasKind(health.DataDamaged):
		r.Check(Power).add(Critical, "data_damaged", rerun+"  # in a minute; if the finding remains: "+damageRunbook,
			"%s", withoutStartupAdvice(fault.Message))
	case fault.HasKind(health.ClockWrong):
		r.Check(Resources).add(Critical, "clock_wrong", setClock, "%s", fault.Message)
	case fault.HasKind(health.DiskFull, health.AuditDiskFull):
		r.Check(Resources).add(Critical, "disk_space", "df -h  # on every node; then free space, or enlarge the volume", "%s", fault.Message)
	}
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
