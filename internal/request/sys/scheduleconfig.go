package sys

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type snapshotPlan struct {
	StorageType   string        `param:"storage_type" help:"Where to store snapshots: local or aws-s3."`
	Interval      time.Duration `param:"interval" help:"Time between two snapshots."`
	OnChange      time.Duration `param:"on_change" help:"Take an extra snapshot this long after a change to secrets, keys, policies, roles or mounts. 0 disables these extra snapshots. Enabling them changes retain_recent, retain_hourly, retain_daily and retain_weekly from 0 to their defaults, unless you send those too."`
	PathPrefix    string        `param:"path_prefix" help:"If storage_type is local, the absolute path of a directory on each node. If storage_type is aws-s3, the prefix of the object names in the bucket."`
	FilePrefix    string        `param:"file_prefix" help:"Prefix of the file names. The default is vault-snapshot."`
	Retain        int64         `param:"retain" help:"Number of recent snapshots to keep. The default is 1. If on_change or any retain_* parameter is set, the schedule also keeps the last snapshot of each interval, for this many recent intervals."`
	Thinning      schedule.Thinning
	LocalMaxSpace int64 `param:"local_max_space" help:"For local storage: the maximum total size of this schedule's snapshots on each node, in bytes. 0 is unlimited."`
	S3            schedule.S3
	Offsite       string `param:"offsite_endpoint,trim" help:"Repeat the bucket's endpoint to confirm that it is outside the cluster. The confirmation lapses if the endpoint changes."`
	Autoload      bool   `param:"autoload_enabled" help:"Must be false, because snapshots are not loaded automatically. To load a snapshot, use sys/storage/raft/snapshot-auto/snapshot-load/NAME."`
	AllowShared   bool   `param:"allow_shared_prefix,writeonly" help:"Store snapshots even if path_prefix has those of another cluster. A restore from there then needs a cluster ID. Without this, a new schedule is saved paused, and a running one is not moved. Applies only to this request."`
	Credentials   string `param:"credentials_source,readonly" help:"Where the bucket's credentials come from. Empty for a local schedule."`
}

func parametersOf(p schedule.Plan) snapshotPlan {
	in := snapshotPlan{
		StorageType:   p.StorageType(),
		Interval:      p.Interval,
		OnChange:      p.OnChange,
		PathPrefix:    p.PathPrefix,
		FilePrefix:    p.FilePrefix,
		Retain:        int64(p.Retain),
		Thinning:      p.Thinning,
		LocalMaxSpace: p.LocalMaxSpace,
	}
	if p.S3 != nil {
		in.S3 = *p.S3
		in.Credentials = p.CredentialsSource()
		in.Offsite = p.OffsiteEndpoint
	}
	return in
}

func (in snapshotPlan) plan() schedule.Plan {
	p := schedule.Plan{
		Interval:   in.Interval,
		OnChange:   in.OnChange,
		PathPrefix: in.PathPrefix,
		FilePrefix: in.FilePrefix,
		Retain:     int(in.Retain),
		Thinning:   in.Thinning,
	}
	if in.StorageType == schedule.AWSS3 {
		p.S3 = &in.S3
		p.OffsiteEndpoint = in.Offsite
	} else {
		p.PathPrefix = path.Clean(p.PathPrefix)
		p.LocalMaxSpace = in.LocalMaxSpace
	}
	return p
}

func readPlan(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	p, err := requestedPlan(ctx, c, req)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: param.Show(new(parametersOf(p)))}, nil
}

// writePlan creates or updates a schedule. Omitted parameters keep their values.
func (s scheduleRoutes) writePlan(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	old, exists, err := schedule.LoadPlan(ctx, c.Tx, name)
	if err != nil {
		return nil, err
	}

	in := snapshotPlan{Retain: 1, FilePrefix: "vault-snapshot"}
	if exists {
		in = parametersOf(old)
	}
	if err := in.update(req.Data); err != nil {
		return nil, err
	}
	if err := in.validateStorage(req.Data); err != nil {
		return nil, err
	}
	if err := in.validateSchedule(); err != nil {
		return nil, err
	}

	p := in.plan()
	setsNewOffsite := p.OffsiteEndpoint != "" && p.OffsiteEndpoint != old.OffsiteEndpoint
	if setsNewOffsite && !p.ConfirmedOffsite() {
		return nil, engine.Invalidf("offsite_endpoint must be empty or the schedule's endpoint, which is %q", p.Address())
	}

	found, err := s.checkStorage(ctx, req, old, p)
	if err != nil {
		return nil, err
	}

	warnings := found.Warnings
	isRunning := exists && old.Conflict == ""
	alreadyShares := isRunning && p.SharesPrefix(old)
	switch {
	case found.Conflict == "":
	case in.AllowShared || alreadyShares:
		warnings = append(warnings, found.Conflict+
			". This schedule never deletes those snapshots, but you will have to specify a cluster ID to restore from this prefix.")
	case isRunning: // a pause would end its backups
		return nil, engine.Invalidf("the schedule was not saved: %s. Use %s, or restore that cluster if you meant to. "+
			"To share the prefix, set allow_shared_prefix=true: neither cluster can then be restored without its cluster ID",
			found.Conflict, schedule.OtherPrefix(name))
	default: // an error would stop an initialize block before it creates the administrator
		p.Conflict = found.Conflict
		warnings = append(warnings, "The schedule was saved, but it is "+p.PauseReason(name)+".")
	}

	if err := p.Save(ctx, c.Tx, name); err != nil {
		return nil, err
	}
	if in.AllowShared { // in old data, its status may have paused it
		if err := schedule.Unpause(ctx, c.Tx, name); err != nil {
			return nil, err
		}
	}

	if len(warnings) == 0 {
		return nil, nil
	}
	return &engine.Response{Warnings: warnings}, nil
}

// checkStorage fails if p cannot use its bucket. For a new schedule, old is the zero Plan.
// A conflict stays unless a listing disproves it. That of a directory cannot, because each node has its own.
func (s scheduleRoutes) checkStorage(ctx context.Context, req *engine.Request, old, p schedule.Plan) (schedule.ProbeResult, error) {
	if p.SharesPrefix(old) && p.S3 == nil {
		return schedule.ProbeResult{Conflict: old.Conflict}, nil
	}

	result, err := s.probeOnce(ctx, req, p)
	if err == nil {
		return result, nil
	}
	if !sameStorage(old, p) {
		return result, engine.Invalidf("the schedule was not saved: %v", err)
	}

	// A full bucket fails the probe, and the remedy is to lower retain.
	warning := "The schedule was saved, but the test of its bucket failed: " + err.Error()
	return schedule.ProbeResult{Warnings: []string{warning}, Conflict: old.Conflict}, nil
}

// sameStorage reports whether two plans use the same location with the same settings and credentials.
func sameStorage(a, b schedule.Plan) bool {
	return a.PathPrefix == b.PathPrefix && parametersOf(a).S3 == parametersOf(b).S3
}

// probeOnce probes the storage only on the request's first attempt, because a retry may hold locks that other requests wait for.
func (s scheduleRoutes) probeOnce(ctx context.Context, req *engine.Request, p schedule.Plan) (schedule.ProbeResult, error) {
	type probe struct {
		plan   schedule.Plan
		result schedule.ProbeResult
	}
	first, err := engine.Once(req, "probe", func() (probe, error) {
		result, err := s.scheduler.Probe(ctx, p)
		return probe{p, result}, err
	})
	if err != nil {
		return schedule.ProbeResult{}, err
	}

	if !sameStorage(first.plan, p) {
		return schedule.ProbeResult{}, errors.New(
			"another request changed the schedule while this request was testing its storage: try again")
	}
	return first.result, nil
}

// update applies the given parameters, and the defaults that depend on them.
func (in *snapshotPlan) update(d engine.Data) error {
	// The defaults are stored, so that turning on_change off later does not delete the history.
	if in.OnChange == 0 && d.Duration("on_change") > 0 {
		t, def := &in.Thinning, schedule.DefaultThinning()
		*t = schedule.Thinning{
			Recent: cmp.Or(t.Recent, def.Recent),
			Hourly: cmp.Or(t.Hourly, def.Hourly),
			Daily:  cmp.Or(t.Daily, def.Daily),
			Weekly: cmp.Or(t.Weekly, def.Weekly),
		}
	}

	// A secret key and a session token belong to one key ID.
	if d.Has("aws_access_key_id") && strings.TrimSpace(d.String("aws_access_key_id")) != in.S3.AccessKeyID {
		in.S3.SecretAccessKey, in.S3.SessionToken = "", ""
	}
	return param.Update(d, in)
}

func (in snapshotPlan) validateSchedule() error {
	t := in.Thinning
	switch {
	case in.Interval < time.Second:
		return engine.Invalidf("interval is required, and must be at least 1s")
	case in.OnChange != 0 && in.OnChange < time.Second:
		return engine.Invalidf("on_change must be at least 1s, or 0 to turn it off")
	case in.Retain < 1:
		return engine.Invalidf("retain must be at least 1")
	case t.Recent < 0 || t.Hourly < 0 || t.Daily < 0 || t.Weekly < 0:
		return engine.Invalidf("retain_recent, retain_hourly, retain_daily and retain_weekly cannot be negative")
	case in.OnChange > 0 && t.Recent < schedule.MinRecent:
		return engine.Invalidf("if on_change is set, retain_recent must be at least %.0fm: "+
			"writes trigger snapshots, so with a lower value a few writes could push out all older snapshots", schedule.MinRecent.Minutes())
	case !validFilePrefix(in.FilePrefix):
		return engine.Invalidf("file_prefix must be 1 to 128 bytes long, without slashes or control characters")
	case in.Autoload:
		return engine.Invalidf("autoload_enabled is not supported: " +
			"to load a snapshot, use sys/storage/raft/snapshot-auto/snapshot-load/NAME")
	}
	return nil
}

func validFilePrefix(prefix string) bool {
	isForbidden := func(r rune) bool { return r == '/' || r < ' ' || r == 0x7f }
	return prefix != "" && len(prefix) <= 128 && !strings.ContainsFunc(prefix, isForbidden)
}

func (in snapshotPlan) validateStorage(d engine.Data) error {
	switch in.StorageType {
	case "":
		return engine.Invalidf("storage_type is required: local or aws-s3")
	case schedule.Local:
		switch {
		case d.String("aws_s3_bucket") != "":
			return engine.Invalidf("aws_s3_bucket needs storage_type=aws-s3")
		case !path.IsAbs(in.PathPrefix) || strings.ContainsRune(in.PathPrefix, 0):
			return engine.Invalidf("path_prefix must be the absolute path of a directory")
		case in.LocalMaxSpace < 0:
			return engine.Invalidf("local_max_space cannot be negative")
		}
		return nil
	case schedule.AWSS3:
		return validateS3(in.S3)
	}
	return engine.Invalidf("storage_type %q is not supported: use local, or aws-s3 for any service with an S3 API", in.StorageType)
}

func validateS3(s schedule.S3) error {
	hasKeyID := s.AccessKeyID != ""
	hasSecretKey := s.SecretAccessKey != ""
	hasTokenWithoutKey := s.SessionToken != "" && !hasKeyID

	switch {
	case s.Bucket == "":
		return engine.Invalidf("aws_s3_bucket is required")
	case hasKeyID != hasSecretKey || hasTokenWithoutKey:
		return engine.Invalidf("give both aws_access_key_id and aws_secret_access_key, or omit both to use the server's own credentials")
	case strings.Contains(s.CACertificate, "PRIVATE KEY"): // reads return this field
		return engine.Invalidf("aws_s3_ca_certificate contains a private key: give only the certificates")
	case s.EnableKMS && s.ServerSideEncryption:
		return engine.Invalidf("aws_s3_enable_kms and aws_s3_server_side_encryption cannot be used together")
	case s.KMSKey != "" && !s.EnableKMS:
		return engine.Invalidf("aws_s3_kms_key needs aws_s3_enable_kms=true")
	}
	return nil
}
