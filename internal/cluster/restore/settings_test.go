package restore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/offsite"
)

type emptyNode struct{ Node }

func (emptyNode) Member() *member.Member { return nil }

func TestJoinDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(t.Context(), Config{Node: emptyNode{}, Logger: hclog.NewNullLogger()})
		for _, c := range []struct {
			selection    error
			waited, want time.Duration
		}{
			{bucket.ErrUnavailable, time.Hour, volumeLag},
			{bucket.ErrUnavailable, time.Second, time.Second},
			{offsite.ErrEmpty, time.Hour, 0},
			{nil, time.Hour, 0},
		} {
			r.progress.recordSelection(c.selection)
			r.setJoinDelay(c.waited)

			start := time.Now()
			for r.DelaysJoin() {
				time.Sleep(time.Second)
			}
			if got := time.Since(start); got != c.want {
				t.Errorf("%v for %v: the delay is %v, want %v", c.selection, c.waited, got, c.want)
			}
		}
	})
}
