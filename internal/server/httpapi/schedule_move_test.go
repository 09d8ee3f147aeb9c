package httpapi_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// awaitSelection waits until a restore from the prefix has that outcome, and returns its error.
func awaitSelection(t *testing.T, bucket *s3test.Server, prefix string, want error) (err error) {
	t.Helper()
	catalog, err := offsite.Open(bucket.Config(prefix))
	if err != nil {
		t.Fatal(err)
	}
	defer catalog.Close()

	poll.Within(t, poll.Timeout, func() error {
		_, err = catalog.Select(t.Context(), offsite.Query{})
		if !errors.Is(err, want) {
			return fmt.Errorf("a restore from %s: got %v, want %v", prefix, err, want)
		}
		return nil
	})
	return err
}

func hasMarker(bucket *s3test.Server) bool {
	return slices.ContainsFunc(bucket.Keys(), func(key string) bool { return strings.Contains(key, "00-moved_") })
}

func (s scheduled) awaitReport(text string, want bool) {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		if code, body := s.call("GET", "sys/doctor?cached=true", s.root, ""); code != 200 || strings.Contains(body, text) != want {
			return fmt.Errorf("%q in the report is not %t: %s", text, want, body)
		}
		return nil
	})
}

func TestMovedBackupsLeaveAMarker(t *testing.T) {
	t.Parallel()
	s, old, next := aloneWithKV(t), s3test.New(t, s3test.Options{Versioned: true}), s3test.New(t)
	s.configure(bucketSchedule(old.Access))
	s.awaitBackup()

	s.configure(bucketSchedule(next.Access, "path_prefix", "next"))
	err := awaitSelection(t, old, "vault", offsite.ErrMoved)
	if !strings.Contains(err.Error(), next.URL("next")) {
		t.Errorf("the new location is missing: %v", err)
	}

	s.configure(bucketSchedule(old.Access))
	awaitSelection(t, next, "next", offsite.ErrMoved)
	awaitSelection(t, old, "vault", nil)
	if hasMarker(old) {
		t.Errorf("after moving back: %q", old.Keys())
	}

	// A new schedule replaces a deleted one.
	s.want(204, "", "DELETE", autoPath+"config/r2", s.root, "")
	s.want(204, "", "POST", autoPath+"config/other", s.root, bucketSchedule(old.Access, "path_prefix", "other"))
	awaitSelection(t, old, "vault", offsite.ErrMoved)
}

func TestRollbackAcrossAMoveLeavesAMarker(t *testing.T) {
	t.Parallel()
	s, old, next := aloneWithKV(t), s3test.New(t), s3test.New(t)
	s.configure(bucketSchedule(old.Access))
	archive := objectAt(old, s.awaitBackup().LastURL)
	s.configure(bucketSchedule(next.Access))
	awaitSelection(t, old, "vault", offsite.ErrMoved)

	s.restore(204, "", "snapshot", s.root, archive)
	awaitSelection(t, next, "vault", offsite.ErrMoved)
	awaitSelection(t, old, "vault", nil)
}

func TestDoctorReportsAMissingMarker(t *testing.T) {
	t.Parallel()
	s, old, next := aloneWithKV(t), s3test.New(t), s3test.New(t)
	s.configure(bucketSchedule(old.Access))
	s.awaitBackup()

	refusal := old.Inject(s3test.Fault{Action: s3test.Refuse})
	s.configure(bucketSchedule(next.Access))
	s.awaitBackup()
	s.awaitReport(`"code":"backup_move_unmarked","severity":"warning"`, true)

	refusal.Release()
	awaitSelection(t, old, "vault", offsite.ErrMoved)
	s.awaitReport("backup_move_unmarked", false)
}

func TestPrefixInUseGetsNoMarker(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	expectNoMarker := func() {
		t.Helper()
		s.awaitBackup()
		s.awaitReport("backup_move_unmarked", false)
		if hasMarker(bucket) {
			t.Fatalf("%q", bucket.Keys())
		}
	}
	s.configure(bucketSchedule(bucket.Access))
	s.awaitBackup()

	alias := strings.Replace(bucket.Endpoint, "127.0.0.1", "localhost", 1)
	s.configure(bucketSchedule(bucket.Access, "aws_s3_endpoint", alias))
	expectNoMarker()

	s.call("POST", autoPath+"config/other", s.root, bucketSchedule(bucket.Access, "aws_s3_endpoint", alias))
	poll.Until(t, "the other schedule's snapshot", func() bool {
		_, body := s.call("GET", autoPath+"status/other", s.root, "")
		return strings.Contains(body, `"last_snapshot_url":"s3:`)
	})
	s.configure(bucketSchedule(bucket.Access, "path_prefix", "next"))
	expectNoMarker()
}

func TestDoctorShowsTheAgeOfARestoredSnapshot(t *testing.T) {
	t.Parallel()
	const age = "which was then"
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	archive := objectAt(bucket, s.awaitBackup().LastURL)
	s.awaitReport(age, false)

	s.restore(204, "", "snapshot", s.root, archive)
	s.awaitReport(age, true)

	s.stop()
	restored := s.restoredElsewhere(t, archive)
	restored.awaitReport(age, true)
}
