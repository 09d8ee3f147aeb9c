package httpapi_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// halfway is an engine whose requests fail after some work.
type halfway struct{ runs *atomic.Int64 }

func (e halfway) Routes() []engine.Route {
	return []engine.Route{
		{Path: "deposed", External: true, Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			e.runs.Add(1)
			if err := req.Committer.Commit(ctx, func(_ context.Context, req *engine.Request) error {
				req.Storage.Put("pending", []byte("x"))
				return nil
			}); err != nil {
				return nil, err
			}
			return nil, storage.ErrNotLeader
		}},
		{Path: "slow", Write: func(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
			<-ctx.Done()
			return nil, &engine.Error{Kind: engine.Unavailable, Text: "revoked 3 of 5", Err: ctx.Err()}
		}},
		{Path: "busy", Read: func(context.Context, *engine.Request) (*engine.Response, error) { return nil, storage.ErrBusy }},
	}
}

func TestPartialWorkThroughAStandby(t *testing.T) {
	t.Parallel()
	var runs atomic.Int64
	peers, _, root := three(t, func(c *node.Config) {
		c.Session.Types["halfway"] = mount.Type{Factory: func(engine.Env) (engine.Engine, error) { return halfway{&runs}, nil }}
	})
	leader, other := standby(t, peers)
	other.want(204, "", "POST", "sys/mounts/e", root, `{"type":"halfway"}`)

	other.want(503, "1 of its writes succeeded", "POST", "e/deposed", root, "")
	if n := runs.Load(); n != 1 {
		t.Errorf("the request ran %d times", n)
	}

	// The second attempt at a read does not know what the first one did.
	other.want(503, "nothing was written", "GET", "e/busy", root, "")
	leader.cut.Store(true)
	if text := other.want(503, "too many writes", "GET", "e/busy", root, ""); strings.Contains(text, "nothing was") {
		t.Errorf("after a lost response: %s", text)
	}

	// The standby's limit applies on the leader, whose error arrives after that limit.
	other.serve.Store(httpapi.New(other.node, httpapi.Config{MaxBody: 1 << 20, MaxDuration: 3 * time.Second}, other.config.Logger))
	other.want(503, "revoked 3 of 5", "POST", "e/slow", root, "")
}
