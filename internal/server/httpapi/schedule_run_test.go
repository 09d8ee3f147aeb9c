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

func TestRunScheduleFromStandby(t *testing.T) {
	t.Parallel()
	peers, keys, root := three(t)
	s, bucket := scheduled{peers[1], keys, root}, s3test.New(t)
	s.want(404, "no snapshot schedule", "POST", autoPath+"run/r2", root, "")
	for _, config := range []string{fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"24h"}`, t.TempDir()), bucketSchedule(bucket.Access)} {
		s.want(204, "", "DELETE", autoPath+"config/r2", root, "")
		s.configure(config)
		first, second := s.runNow(), s.runNow()
		if st := s.status(); first == second || st.LastURL != second || st.Behind != 0 {
			t.Fatalf("%s, %s, %+v", first, second, st)
		}
	}
	refused := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	s.want(502, "the snapshot failed", "POST", autoPath+"run/r2", root, "")
	refused.Release()
	s.runNow()
}
