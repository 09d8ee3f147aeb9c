package httpapi_test

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestUsageCapDeletesNoSnapshot(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	s := aloneWithKV(t)
	s.configure(bucketSchedule(bucket.Access, "retain", 5))
	s.awaitBackup()
	for _, value := range []string{"a", "b", "c"} {
		s.write(value)
		s.want(200, "", "POST", autoPath+"run/r2", s.root, "")
	}
	before := len(s.list())

	bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Suffix: ".snap", Message: "Transaction cap exceeded"})
	s.configure(`{"retain":1}`)
	s.want(502, "usage cap", "POST", autoPath+"run/r2", s.root, "")
	if after := len(s.list()); after < before {
		t.Errorf("only %d of %d snapshots remain", after, before)
	}
}
