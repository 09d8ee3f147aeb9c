package httpapi_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// runNow takes a snapshot with the schedule, and returns its URL.
func (s scheduled) runNow() string {
	s.t.Helper()
	var out struct{ Data struct{ URL string } }
	if err := json.Unmarshal([]byte(s.want(200, ".snap", "POST", autoPath+"run/r2", s.root, "")), &out); err != nil {
		s.t.Fatal(err)
	}
	return out.Data.URL
}

func (s scheduled) status() scheduleStatus {
	s.t.Helper()
	return s.await("status", func(scheduleStatus) bool { return true })
}

// Each location gets its own cluster. After a move, MarkMoves records a change in the background, so Behind may not be 0.
func TestRunScheduleFromStandby(t *testing.T) {
	t.Parallel()
	t.Run("directory", func(t *testing.T) {
		runTwiceFromStandby(t, fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"24h"}`, t.TempDir()))
	})

	t.Run("bucket", func(t *testing.T) {
		bucket := s3test.New(t)
		s := runTwiceFromStandby(t, bucketSchedule(bucket.Access))

		refused := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
		s.want(502, "the snapshot failed", "POST", autoPath+"run/r2", s.root, "")
		refused.Release()
		s.runNow()

		s.want(204, "", "DELETE", autoPath+"config/r2", s.root, "")
		s.want(404, "no snapshot schedule", "POST", autoPath+"run/r2", s.root, "")
	})
}

// runTwiceFromStandby starts a cluster with the schedule, and returns a standby.
func runTwiceFromStandby(t *testing.T, config string) scheduled {
	peers, keys, root := three(t)
	s := scheduled{peers[1], keys, root}
	s.want(404, "no snapshot schedule", "POST", autoPath+"run/r2", root, "")
	s.want(204, "", "DELETE", autoPath+"config/r2", root, "")
	s.configure(config)

	first, second := s.runNow(), s.runNow()
	if st := s.status(); first == second || st.LastURL != second || st.Behind != 0 {
		t.Fatalf("%s, %s, %+v", first, second, st)
	}
	return s
}
