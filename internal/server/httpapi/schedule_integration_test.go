//go:build services

package httpapi_test

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestOnChangeWithSeaweedFS(t *testing.T) {
	t.Parallel()
	access := s3test.SeaweedFS(t)
	s := aloneWithKV(t)
	s.configure(bucketSchedule(access, "on_change", "1s"))
	s.awaitBackup()
	s.write("backed up")
	url := s.awaitBackup().LastURL
	if list := s.list(); len(list) < 2 || list[0].URL != url || !list[0].Own {
		t.Fatalf("%+v", list)
	}
	s.configure(`{"on_change":0,"interval":"1s","retain_recent":0,"retain_hourly":0,"retain_daily":0,"retain_weekly":0}`)
	s.awaitPruned()
}
