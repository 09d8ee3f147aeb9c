package syncer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// TestSynced: the times of a status move at once when they say something else than they have to, and otherwise seldom.
func TestSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		status := &v1beta1.SyncStatus{}
		status.Status.Status = v1beta1.ReasonValid
		last := time.Time{}
		for _, test := range []struct {
			name    string
			after   time.Duration
			changed bool
			next    time.Duration
			moves   bool
		}{
			{"first", 0, false, time.Hour, true},
			{"nothing new", time.Minute, false, time.Hour, false},
			{"events are gone", time.Second, false, time.Second, true},
			{"polling", time.Second, false, time.Second, false},
			{"changed", time.Second, true, time.Second, true},
			{"events are back", time.Second, false, time.Hour, true},
			{"almost too old", syncedEvery - 1, false, time.Hour, false},
			{"too old", 1, false, time.Hour, true},
		} {
			time.Sleep(test.after)
			Synced(status, test.changed, test.next)
			if test.moves {
				last = time.Now()
			}
			if !status.LastSyncTime.Time.Equal(last) {
				t.Errorf("%s: last %v, want %v", test.name, status.LastSyncTime, last)
			}
			switch {
			case test.next <= time.Minute && status.NextSyncTime != nil:
				t.Errorf("%s: next %v though it is looked at soon", test.name, status.NextSyncTime)
			case test.next > time.Minute && (status.NextSyncTime == nil || !status.NextSyncTime.Time.Equal(last.Add(test.next))):
				t.Errorf("%s: next %v, want %v", test.name, status.NextSyncTime, last.Add(test.next))
			}
		}
	})
}
