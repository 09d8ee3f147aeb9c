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
