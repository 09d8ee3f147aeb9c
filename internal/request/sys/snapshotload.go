package sys

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/loadedsnapshot"
)

// snapshotLoadRoutes serve sys/storage/raft/snapshot-load
// (https://developer.hashicorp.com/vault/api-docs/system/storage/raftsnapshotload). httpapi serves the upload, which is a stream.
type snapshotLoadRoutes struct{ slot *loadedsnapshot.Slot }

func (s snapshotLoadRoutes) routes() []engine.Route {
	return []engine.Route{
		{
			Path:     "storage/raft/snapshot-load",
			Help:     "Load a snapshot without replacing the live data, or list the ID of the loaded snapshot.",
			External: true,
			Answers:  engine.Answers{engine.Update: loadedsnapshot.Status{}, engine.List: engine.Keys{}},
			Write:    notStreamed,
			List:     s.list,
		},
		{
			Path:     "storage/raft/snapshot-load/{snapshot_id}",
			Help:     "Read the status of a loaded snapshot, or unload it.",
			External: true,
			Fields: []engine.Field{
				{Name: "snapshot_id", Help: "ID that was returned when the snapshot was loaded."},
				{
					Name: "force",
					Type: engine.Bool,
					Help: "Accepted for compatibility. Unloading a snapshot always succeeds, so it never needs to be forced.",
				},
			},
			Answers: engine.Answers{engine.Read: loadedsnapshot.Status{}, engine.Delete: engine.Nothing{}},
			Read:    s.read,
			Delete:  s.unload,
		},
		{
			Path:     "storage/raft/snapshot-auto/snapshot-load/{name}",
			Help:     "Load one of a schedule's snapshots, without replacing the live data.",
			External: true,
			Fields: []engine.Field{
				{Name: "name", Type: engine.Name, Help: "Name of the schedule."},
				{Name: "url", Required: true, Help: "URL of the snapshot, as listed at storage/raft/snapshot-auto/snapshots/NAME."},
			},
			Answers: engine.Answers{engine.Update: loadedsnapshot.Status{}},
			Write:   call.Handle(s.fetch),
		},
	}
}

// fetchWait is how long a request waits for a download. It is well below the timeouts of clients and proxies.
const fetchWait = 20 * time.Second

func (s snapshotLoadRoutes) fetch(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	plan, err := requestedPlan(ctx, c, req)
	if errors.Is(err, engine.ErrNotFound) {
		return nil, engine.Invalidf("there is no schedule %q: sys/storage/raft/snapshot-auto/config lists the existing schedules",
			req.Data.String("name"))
	}
	if err != nil {
		return nil, err
	}

	url := req.Data.String("url")
	status, err := s.slot.Fetch(ctx, req.Data.String("name"), url, fetchWait, func(ctx context.Context) (io.ReadCloser, error) {
		return plan.OpenSnapshot(ctx, url)
	})
	return &engine.Response{Data: status}, err
}

func (s snapshotLoadRoutes) list(context.Context, *engine.Request) (*engine.Response, error) {
	status, ok := s.slot.Status()
	if !ok {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: []string{status.ID}}}, nil
}

func (s snapshotLoadRoutes) read(_ context.Context, req *engine.Request) (*engine.Response, error) {
	status, ok := s.slot.Status()
	if !ok || status.ID != req.Data.String("snapshot_id") {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: status}, nil
}

func (s snapshotLoadRoutes) unload(_ context.Context, req *engine.Request) (*engine.Response, error) {
	s.slot.Unload(req.Data.String("snapshot_id"))
	return nil, nil
}
