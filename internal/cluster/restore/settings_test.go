package restore

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/bucket"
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

type exitingNode struct {
	emptyNode
	exit context.CancelCauseFunc
}

func (n exitingNode) Fail(err error) { n.exit(err) }

type noShares struct{ Seals }

func (noShares) Progress() (int, string) { return 0, "" }

func TestNoRestartAfterAutoJoinLosesAPeerWithData(t *testing.T) {
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"initialized":true}`)
	}))
	defer peer.Close()

	pods := []join.Target{{LeaderAPIAddr: peer.URL}}
	autoJoin := join.Target{Resolve: func(context.Context) ([]join.Target, error) { return pods, nil }}
	joiner := join.New(nil, member.NewLock(), join.Config{Targets: []join.Target{autoJoin}})
	joiner.Survey(t.Context())
	pods = nil // scaled down

	synctest.Test(t, func(t *testing.T) {
		ctx, exit := context.WithCancelCause(t.Context())
		defer exit(nil)
		r := New(ctx, Config{
			Node: exitingNode{exit: exit}, Joiner: joiner, Seals: noShares{}, Lock: member.NewLock(), Logger: hclog.NewNullLogger(),
			Source: &Source{Nodes: 2}, Founder: true,
			CheckSettings: func(context.Context) Change { return Change{Restart: true} },
		})

		go r.FollowSettings(ctx)
		time.Sleep(time.Minute)
		if got := r.SettingsWarning(); !strings.Contains(got, "another node has data") {
			t.Errorf("warning %q, exit: %v", got, context.Cause(ctx))
		}
	})
}
