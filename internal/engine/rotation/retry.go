package rotation

import "time"

// Attempt says who started an attempt to rotate a password. The zero value is the work queue.
type Attempt struct {
	Manual bool
	// Queued is when the next automatic attempt was due before a manual one started, in Unix seconds; 0: none was.
	Queued int64
}

// Retry returns the failure count and the time of the next attempt after a failure. A manual attempt
// can start the retries, but it neither postpones them nor increases their backoff.
func (a Attempt) Retry(tries int) (int, time.Time) {
	if !a.Manual || tries == 0 {
		tries++
	}

	next := time.Now().Add(Backoff(tries))
	if a.Manual && a.Queued != 0 && a.Queued < next.Unix() {
		next = time.Unix(a.Queued, 0)
	}
	return tries, next
}

// IsBeyondBackoff reports whether a retry at this Unix time was planned by a clock that was ahead.
func IsBeyondBackoff(retry int64) bool { return retry > time.Now().Add(MaxBackoff).Unix() }

// Replan returns a rotation's planned time and the time of its queue item, after the clock was set back. latest is the planned
// time for a password that is set now. All are Unix times.
func Replan(planned, queued, latest int64, isRetry bool) (newPlanned, newQueued int64) {
	planned = min(planned, latest)
	if isRetry {
		return planned, min(queued, time.Now().Add(MaxBackoff).Unix())
	}
	return planned, min(queued, planned)
}
