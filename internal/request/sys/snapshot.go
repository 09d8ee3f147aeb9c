package sys

import (
	"context"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// snapshotRoutes serve sys/storage/raft/snapshot-auto
// (https://developer.hashicorp.com/vault/api-docs/system/storage/raftautosnapshots)
// and give sys/storage/raft/snapshot and snapshot-force their place among the
// routes, for authorization and help: their bodies are streams, which httpapi
// serves.
func snapshotRoutes() []engine.Route {
	restored := engine.Maybe{Data: engine.Bare{Data: Restored{}}}
	const streamed = "storage/raft/snapshot"
	name := engine.Field{Name: "name", Type: engine.Name, Help: "Name of the schedule."}
	return []engine.Route{
		{Path: streamed, Help: "Take a snapshot, or restore one of this cluster.", Answers: engine.Answers{engine.Read: engine.Stream("application/gzip"), engine.Update: restored},
			External: true, Read: notStreamed, Write: notStreamed},
		{Path: streamed + "-force", Help: "Restore a snapshot, of any cluster.", Answers: engine.Answers{engine.Update: restored}, External: true, Write: notStreamed},
		{Path: streamed + "-import", Help: "Import a snapshot of Vault or OpenBao into this new cluster.", Sudo: true, RootOnly: true, Answers: engine.Answers{engine.Update: takeover.Report{}},
			Fields: importFields(), External: true, Write: notStreamed},
		{Path: streamed + "-auto/config", Help: "List the schedules of snapshots.", Sudo: true, Answers: engine.Answers{engine.List: engine.Keys{}}, List: call.Handle(listPlans)},
		{Path: streamed + "-auto/config/{name}", Help: "Read, write or delete a schedule of snapshots.", Sudo: true, Fields: append([]engine.Field{name}, param.Fields[planInput]()...),
			Answers: engine.Answers{engine.Read: snapshotPlan{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(readPlan), Write: call.Handle(writePlan), Delete: call.Handle(deletePlan)},
		{Path: streamed + "-auto/status/{name}", Help: "How a schedule of snapshots fares.", Fields: []engine.Field{name}, Answers: engine.Answers{engine.Read: snapshotPlanStatus{}}, Read: call.Handle(planStatus)},
	}
}

// importFields are the fields of the import's form (multipart/form-data), which come before the field "snapshot".
func importFields() []engine.Field {
	return []engine.Field{
		{Name: "key", Type: engine.StringList, Help: "Form field: an unseal key of the snapshot. Repeat it for each key."},
		{Name: "unwrapped_key", Help: "Form field: instead of key, for a snapshot under an auto seal: the key that the seal has unwrapped, in base64."},
		{Name: "namespace", Help: "Form field: the namespace to import into."},
		{Name: "dry_run", Type: engine.Bool, Help: "Form field: report only, and import nothing."},
		{Name: "fail_on_loss", Type: engine.Bool, Help: "Form field: import nothing if anything would be left out."},
	}
}

type snapshotPlan struct {
	Interval      int64  `json:"interval" help:"Seconds."`
	Retain        int    `json:"retain"`
	PathPrefix    string `json:"path_prefix"`
	FilePrefix    string `json:"file_prefix"`
	StorageType   string `json:"storage_type"`
	LocalMaxSpace int64  `json:"local_max_space" help:"Bytes; 0: no limit."`
}

type snapshotPlanStatus struct {
	ConsecutiveErrors int    `json:"consecutive_errors"`
	LastStart         string `json:"last_snapshot_start"`
	LastEnd           string `json:"last_snapshot_end"`
	LastURL           string `json:"last_snapshot_url"`
	LastError         string `json:"last_snapshot_error"`
	NextStart         string `json:"next_snapshot_start"`
	Start             string `json:"snapshot_start"`
	URL               string `json:"snapshot_url"`
}

// notStreamed refuses a request for a snapshot that does not arrive as a stream.
func notStreamed(context.Context, *engine.Request) (*engine.Response, error) {
	return nil, engine.ErrUnsupported
}

func listPlans(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	names, err := snapshot.Plans(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{"keys": names}}, nil
}

func readPlan(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	p, _, ok, err := snapshot.LoadPlan(ctx, c.Tx, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{
		"interval": int64(p.Interval / time.Second), "retain": p.Retain, "path_prefix": p.PathPrefix, "file_prefix": p.FilePrefix,
		"storage_type": "local", "local_max_space": p.LocalMaxSpace,
	}}, nil
}

// planInput has the parameters of a schedule of snapshots.
type planInput struct {
	Interval      time.Duration `param:"interval" help:"Time between two snapshots."`
	Retain        int64         `param:"retain" help:"How many snapshots are kept; 1 if not given."`
	PathPrefix    string        `param:"path_prefix" help:"Folder to write to, an absolute path on the nodes."`
	FilePrefix    string        `param:"file_prefix" help:"What the names of the files begin with; vault-snapshot if not given."`
	StorageType   string        `param:"storage_type" help:"local: others are not in this release."`
	LocalMaxSpace int64         `param:"local_max_space" help:"Bytes that all snapshots of the schedule may use on a node; 0 is no limit."`
}

// writePlan makes or changes a schedule, and keeps what is not given.
func writePlan(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	tx, name := c.Tx, req.Data.String("name")
	p, _, exists, err := snapshot.LoadPlan(ctx, tx, name)
	if err != nil {
		return nil, err
	}
	if !exists {
		p.Retain, p.FilePrefix = 1, "vault-snapshot"
	}
	in := planInput{Interval: p.Interval, Retain: int64(p.Retain), PathPrefix: p.PathPrefix, FilePrefix: p.FilePrefix, LocalMaxSpace: p.LocalMaxSpace}
	if err := param.Update(req.Data, &in); err != nil {
		return nil, err
	}
	switch {
	case in.StorageType == "" && !exists:
		return nil, engine.Invalidf("storage_type is required: local")
	case in.StorageType != "" && in.StorageType != "local":
		return nil, engine.Invalidf("storage_type %q is not in this release: use local, and have another program carry the files away", in.StorageType)
	}
	p = snapshot.Plan{Interval: in.Interval, Retain: int(in.Retain), PathPrefix: in.PathPrefix, FilePrefix: in.FilePrefix, LocalMaxSpace: in.LocalMaxSpace}
	if err := validPlan(p); err != nil {
		return nil, err
	}
	p.PathPrefix = path.Clean(p.PathPrefix)
	twin, err := p.Twin(ctx, tx, name)
	if err != nil {
		return nil, err
	}
	if twin != "" {
		return nil, engine.Invalidf("the schedule %q writes files of the same names to the same folder, and each would delete the other's: give this one its own path_prefix or file_prefix", twin)
	}
	return nil, p.Save(tx, name)
}

func validPlan(p snapshot.Plan) error {
	switch {
	case p.Interval < time.Second:
		return engine.Invalidf("interval is required, and is a second at least")
	case p.Retain < 1:
		return engine.Invalidf("retain must be at least 1")
	case !path.IsAbs(p.PathPrefix) || strings.ContainsRune(p.PathPrefix, 0):
		return engine.Invalidf("path_prefix must be the absolute path of a folder")
	case p.FilePrefix == "" || len(p.FilePrefix) > 128 || strings.ContainsFunc(p.FilePrefix, func(r rune) bool { return r == '/' || r < ' ' || r == 0x7f }):
		return engine.Invalidf("file_prefix must be the beginning of a file's name, of 1 to 128 bytes")
	case p.LocalMaxSpace < 0:
		return engine.Invalidf("local_max_space cannot be negative")
	}
	return nil
}

func deletePlan(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	snapshot.DeletePlan(c.Tx, req.Data.String("name"))
	return nil, nil
}

func planStatus(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	p, s, ok, err := snapshot.LoadPlan(ctx, c.Tx, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{
		"consecutive_errors": s.ConsecutiveErrors, "last_snapshot_start": s.LastStart, "last_snapshot_end": s.LastEnd, "last_snapshot_url": s.LastURL,
		"last_snapshot_error": s.LastError, "next_snapshot_start": p.Next(s, time.Now().UTC()), "snapshot_start": s.Start, "snapshot_url": s.URL,
	}}, nil
}
