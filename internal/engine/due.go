package engine

import (
	"context"
	"time"
)

// RoundUp splits t into the first whole Unix second that is not before it, as the due index needs, and the nanoseconds
// by which t is earlier. time.Unix(unix, -early) is t again.
func RoundUp(t time.Time) (unix, early int64) {
	if t.Nanosecond() == 0 {
		return t.Unix(), 0
	}
	return t.Unix() + 1, int64(time.Second) - int64(t.Nanosecond())
}

// Due is a mount's part of the due index: what ends by itself at a time. It is
// written in the request's transaction and costs no memory and no timer.
type Due interface {
	// Add has the engine's Expirer called with id once the time at (Unix, in
	// seconds) has come; how soon after is no promise, so what is over must be
	// refused by its own record.
	Add(at int64, id string)
	// Remove takes back what Add was told of the same time and id.
	Remove(at int64, id string)
}

// Expirer is implemented by an engine that uses Request.Due.
type Expirer interface {
	// Expire ends what Due.Add called id for the time at, which stands in the
	// index no more once the transaction commits; req has Storage, Due, Mount and
	// Namespace alone. It runs again after a conflict.
	Expire(ctx context.Context, req *Request, at int64, id string) error
}

// RoutineExpirer is an Expirer whose work a restored cluster can repeat without loss. That work triggers no backup.
type RoutineExpirer interface {
	Expirer
	ExpiryIsRoutine()
}

// Rescheduler is implemented by an Expirer or a Worker that has periodic work. A clock that was ahead has planned that work too late.
type Rescheduler interface {
	// Reschedule is called for each future item of Request.Due and Request.Work, after the clock was set back. It moves an item
	// that is later than the current time can explain. It runs again after a conflict.
	Reschedule(ctx context.Context, req *Request, at int64, id string) error
}
