package rotation

import (
	"slices"
	"time"
)

const (
	// WatchPeriod is how long a timed-out password change may still arrive. TCP retransmits for about 15 minutes.
	WatchPeriod = 20 * time.Minute
	// WatchPrefix starts the ID of a check's queue item. The rest is the ID of the rotation, whose lock the check takes.
	WatchPrefix = "watch/"
)

// Watch schedules logins with a stored password, while a delayed change may still overwrite it. The zero value schedules none.
type Watch struct {
	Until int64 `json:"until"`          // the first conclusive check after this time is the last; Unix seconds
	Next  int64 `json:"next,omitempty"` // the time of the next check; 0: none until the rotation has finished
	// Passwords are those that may still arrive. Only a root rotation keeps them, because its repair must log in.
	Passwords []string `json:"passwords,omitempty"`
}

// Queue is a mount's work queue. Items that a Watch no longer needs stay in it, and are ignored.
type Queue interface{ Add(at int64, id string) }

// Extend restarts the watch period for an attempt that has started. It suspends checks until Schedule is called.
func (w *Watch) Extend(passwords ...string) {
	w.Until = time.Now().Add(WatchPeriod).Unix()
	w.Next = 0
	w.Passwords = append(w.Passwords, passwords...)
}

// Suspended reports whether the checks wait for a rotation to finish.
func (w *Watch) Suspended() bool { return w.Until != 0 && w.Next == 0 }

// Due reports whether a check is due.
func (w *Watch) Due() bool { return w.Next != 0 && w.Next <= time.Now().Unix() }

// Others returns the passwords that may still arrive, newest first, except for the stored one.
func (w *Watch) Others(stored string) []string {
	others := slices.DeleteFunc(slices.Clone(w.Passwords), func(p string) bool { return p == stored })
	slices.Reverse(others)
	return others
}

// Schedule queues the next check for the rotation id.
func (w *Watch) Schedule(q Queue, id string) {
	w.Next = time.Now().Add(MaxBackoff).Unix()
	q.Add(w.Next, WatchPrefix+id)
}

// Login is the result of a login with a stored password.
type Login int

// The results of a login.
const (
	Unknown Login = iota // for example, the system is unreachable
	Accepted
	Refused
)

// Resume starts the checks after a rotation. login is the result of testing the new password. If it was refused, the user
// cannot log in from this host, and checks would only lock the account and cause needless rotations.
func (w *Watch) Resume(q Queue, id string, login Login) {
	if login == Refused {
		*w = Watch{}
	} else {
		w.Schedule(q, id)
	}
}

// Record handles the result of a check. After Refused, the caller repairs the password.
func (w *Watch) Record(q Queue, id string, login Login) {
	isLastCheck := w.Next >= w.Until
	switch {
	case login == Refused:
		w.Next = 0 // suspended until the repair has finished
	case login == Accepted && isLastCheck:
		*w = Watch{}
	default:
		w.Schedule(q, id)
	}
}
