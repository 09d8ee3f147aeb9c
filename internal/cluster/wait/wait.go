// Package wait polls for a condition. It starts no goroutines.
package wait

import (
	"context"
	"time"
)

// Until calls ready every 20 ms, until it returns true or an error. It returns context.DeadlineExceeded after
// limit, or when ctx is done.
func Until(ctx context.Context, limit time.Duration, ready func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()

	for {
		ok, err := ready()
		if err != nil {
			return err
		}
		if ok {
			return nil
		}

		select {
		case <-ctx.Done():
			return context.DeadlineExceeded
		case <-tick.C:
		}
	}
}
