package engine

import "context"

// Committer commits transactions for an engine, apart from a request's own. The engine
// uses it before it acts on another system, to store what it intends, and afterwards,
// to store the outcome.
type Committer interface {
	// Commit runs do in a transaction on the mount's data and commits it. After a
	// conflict it runs do again. The req that do gets has Storage, Due, Work,
	// Passwords, Mount and Namespace only. If do returns an error, nothing is written.
	Commit(ctx context.Context, do func(ctx context.Context, req *Request) error) error
}

// Worker is implemented by an engine that has scheduled work in an external system,
// such as changing a password in a database. Each mount has its own queue and workers.
type Worker interface {
	// Work does what Request.Work.Add noted as id for the time at. It runs on the
	// active node alone, for a minute at the most, beside other items of the mount.
	// The item stands in the queue until Work has returned nil, so it is done at
	// least once; after an error, a minute later again.
	Work(ctx context.Context, committer Committer, at int64, id string) error
}

// Rotator is implemented by a Worker whose work items rotate passwords.
type Rotator interface {
	// RotationStatus describes the work item id, or returns nil if its role or connection no longer exists. It only reads req.Storage.
	RotationStatus(ctx context.Context, req *Request, id string) (*RotationStatus, error)
}

// RotationStatus is the stored state of a queued rotation.
type RotationStatus struct {
	System string // the external system, as in MultiSystem; "" if the mount has only one
	Failed bool   // the last attempt failed, and the item is its retry
}

// MultiSystem is implemented by a Revoker whose mount can use several external systems, such as database connections.
// Each system gets its own workers, so one that hangs does not delay the others.
type MultiSystem interface {
	// LeaseSystem names the system of the lease that has this Lease.Revoke.
	LeaseSystem(revoke []byte) string
}

// Closer is implemented by an engine that holds what memory management does not
// take back, such as connections.
type Closer interface {
	// Close lets go of all that. It does not wait, and the engine may still be asked
	// afterwards: requests under way end by themselves. It is called when the mount
	// has changed or is disabled, and when the node is sealed or leads no more.
	Close()
}

// Passwords makes passwords by the password policies of the request's namespace.
type Passwords interface {
	// Generate makes one by the policy of that name; it is Invalid if there is none.
	Generate(ctx context.Context, policy string) (string, error)
}
