// Package health names the reasons why a node cannot do its job (ADR 47). Storage, the cluster, the API and its clients pass
// these values, so none of them has to search a message.
package health

import (
	"fmt"
	"slices"
	"syscall"
)

// Kind is the stable name of a fault. A later release may add more.
type Kind string

const (
	DiskFull      Kind = "disk_full"
	DiskReadOnly  Kind = "disk_read_only"
	DiskStalled   Kind = "disk_stalled"
	DiskFailing   Kind = "disk_failing"
	DataDamaged   Kind = "data_damaged"
	DataForked    Kind = "data_forked"
	DataDiverged  Kind = "data_diverged"
	LeaderRefused Kind = "leader_refused"
	AuditDiskFull Kind = "audit_disk_full"
	AuditFailing  Kind = "audit_failing"
	ClockWrong    Kind = "clock_wrong"
)

// Problem describes the kind in a clause.
func (k Kind) Problem() string {
	switch k {
	case DiskFull:
		return "the data disk is full"
	case DiskReadOnly:
		return "the data volume is read-only"
	case DiskStalled:
		return "the data volume is stalled"
	case DiskFailing:
		return "writes to the data volume fail"
	case DataDamaged:
		return "a data file is damaged"
	case DataForked:
		return "the data is from a different history than the leader's"
	case DataDiverged:
		return "the data differs from the majority's"
	case LeaderRefused:
		return "the leader's data was refused"
	case AuditDiskFull:
		return "the audit file's disk is full"
	case AuditFailing:
		return "no audit device works"
	case ClockWrong:
		return "the clock is wrong"
	}
	return "the storage has a fault"
}

// Fault says why a node is not healthy. Such a node leads only if no healthy one can, and never while it is Unwritable.
// A nil *Fault stands for a healthy node.
type Fault struct {
	Kind       Kind   `json:"kind" help:"disk_full, disk_read_only, disk_stalled, disk_failing, data_damaged, data_forked, data_diverged, leader_refused, audit_disk_full, audit_failing or clock_wrong."`
	NodeID     string `json:"node_id"`
	Unwritable bool   `json:"unwritable" help:"Whether the node can store nothing, so that it only forwards requests."`
	Message    string `json:"message"` // has paths and system errors, unless it comes from Public
}

func (f *Fault) Error() string { return f.Message }

// Unwrap lets a full disk match syscall.ENOSPC, even if it is another node's.
func (f *Fault) Unwrap() error {
	if f.Kind == DiskFull {
		return syscall.ENOSPC
	}
	return nil
}

// Err returns f as an error, which is nil for a healthy node.
func (f *Fault) Err() error {
	if f == nil {
		return nil
	}
	return f
}

// HasKind reports whether f is one of the kinds.
func (f *Fault) HasKind(kinds ...Kind) bool { return f != nil && slices.Contains(kinds, f.Kind) }

// IsStorage reports whether f is about the node's data or its disk.
func (f *Fault) IsStorage() bool {
	return f != nil && !f.HasKind(AuditDiskFull, AuditFailing, ClockWrong)
}

// IsVolumeDown reports whether the node's volume takes no writes, and more space would not help.
func (f *Fault) IsVolumeDown() bool {
	return f.HasKind(DiskReadOnly, DiskStalled, DiskFailing) && f.Unwritable
}

// Public returns what a caller without a token may know.
func (f *Fault) Public() Fault {
	public := *f
	if f.Kind != ClockWrong { // every response has the time anyway
		public.Message = fmt.Sprintf("On node %s, %s: see its log.", f.NodeID, f.Kind.Problem())
	}
	return public
}
