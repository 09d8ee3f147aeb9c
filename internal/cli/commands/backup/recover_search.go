package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

const searchTokenAdvice = "The search needs a token of the root namespace, with the policy that -output-policy prints"

// scheduledSnapshot is a snapshot in the storage of one of the cluster's schedules.
type scheduledSnapshot struct {
	URL       string    `json:"url"`
	Created   time.Time `json:"created"`
	ClusterID string    `json:"cluster_id"`
	Own       bool      `json:"own"`
	schedule  string
}

// snapshotSearch finds the newest snapshot from which a recovery would change the live data, and recovers from it.
type snapshotSearch struct {
	options        recoverOptions
	call           *cli.Call
	client         *api.Client // in the namespace of the path
	root           *api.Client // in the root namespace, which has the schedules
	source, target cli.KVPath
	report         folderReport // empty without -recursive
	isAtOlder      bool         // a newer snapshot was already searched
}

func (o *recoverOptions) newSearch(c *cli.Call, client *api.Client, source, target cli.KVPath) snapshotSearch {
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" }) // the responses have no secrets, and this command reads them
	return snapshotSearch{
		options: *o,
		call:    c,
		client:  client,
		root:    client.WithNamespace(""),
		source:  source,
		target:  target,
		report:  folderReport{},
	}
}

func (s snapshotSearch) searchAndRecover(ctx context.Context) error {
	snapshots, err := s.list(ctx)
	if err != nil {
		return err
	}

	for i, snapshot := range snapshots {
		s.isAtOlder = i > 0 && snapshot.Own // the others come last, whatever their age
		plan, err := s.planAndApply(ctx, snapshot, snapshotSearch.recoverFrom)
		if err != nil {
			return s.finishReport(err)
		}
		if len(plan.paths) == 0 {
			continue
		}

		if !s.options.recursive {
			return nil
		}
		err = s.recoverOlder(ctx, snapshots[i+1:], plan)
		return s.finishReport(err)
	}

	if len(s.report) > 0 { // it has only paths that no snapshot could recover
		return s.finishReport(nil)
	}

	advice := "Check the path"
	if !s.options.recursive {
		advice += ". If it is a folder, add -recursive"
	}
	return cli.Responsef("Nothing was recovered: searched %s, and found no earlier value to recover at %s. %s",
		cli.CountOf(len(snapshots), "snapshot"), s.source.APIPath("data"), advice)
}

// errorf returns a message that has its own advice. It shortens a wrapped denial for a terminal, but gets no further hint.
func (s snapshotSearch) errorf(format string, args ...any) error {
	return cli.Responsef("%s", s.call.ErrorText(cli.Responsef(format, args...)))
}

// list returns this cluster's snapshots, newest first. Those that no schedule is known to have written come last.
func (s snapshotSearch) list(ctx context.Context) ([]scheduledSnapshot, error) {
	names := []string{s.options.schedule}
	if s.options.schedule == "" {
		var err error
		names, err = listSchedules(ctx, s.root)
		if err != nil {
			return nil, s.errorf("%w\n%s. If such a token may not list the schedules, name one with -auto-snapshot-config. "+
				"To skip the search, load a snapshot and pass -snapshot-id", err, searchTokenAdvice)
		}
	}
	if len(names) == 0 {
		return nil, cli.Usagef("-snapshot-id is missing, and this cluster has no snapshot schedule to search: " +
			"run \"vault operator raft snapshot load\", and pass the snapshot_id that it prints")
	}

	status, err := s.root.Sys().SealStatusWithContext(ctx)
	if err != nil {
		return nil, cli.APIError("Error reading the cluster's ID", err)
	}

	var own, others []scheduledSnapshot
	for _, name := range names {
		listed, err := s.listSchedule(ctx, name)
		if err != nil {
			return nil, s.errorf("Error listing the snapshots of the schedule %s: %w\n%s. "+
				"To search another schedule, name it with -auto-snapshot-config", name, err, searchTokenAdvice)
		}

		var listedOwn, listedOthers []scheduledSnapshot
		for _, one := range listed {
			if one.ClusterID != "" && one.ClusterID != status.ClusterID {
				continue
			}
			if one.Own {
				listedOwn = append(listedOwn, one)
			} else {
				listedOthers = append(listedOthers, one)
			}
		}
		own = mergeNewestFirst(own, listedOwn)
		others = mergeNewestFirst(others, listedOthers)
	}

	seen := map[string]bool{} // two schedules can share a prefix
	return slices.DeleteFunc(append(own, others...), func(one scheduledSnapshot) bool {
		duplicate := seen[one.URL]
		seen[one.URL] = true
		return duplicate
	}), nil
}

// listSchedule warns if the schedule's last snapshot is not listed. After a failover, it can be on another node's disk.
func (s snapshotSearch) listSchedule(ctx context.Context, name string) ([]scheduledSnapshot, error) {
	last, err := lastSnapshotURL(ctx, s.root, name)
	if err != nil {
		return nil, err
	}

	listed, err := listScheduled(ctx, s.root, name)
	if err != nil {
		return nil, err
	}

	if last != "" && !slices.ContainsFunc(listed, func(one scheduledSnapshot) bool { return one.URL == last }) {
		s.call.Warn(fmt.Sprintf("WARNING! The active node cannot find the last snapshot of the schedule %s, "+
			"so the search may miss a newer value. "+
			"If %s is on another node, load it with \"vault operator raft snapshot load FILE\", and pass -snapshot-id",
			name, cli.Printable(last)))
	}
	return listed, nil
}

func listScheduled(ctx context.Context, client *api.Client, schedule string) (snapshots []scheduledSnapshot, err error) {
	secret, err := client.Logical().ReadWithContext(ctx, sysapi.SnapshotAutoPath+"snapshots/"+schedule)
	if err != nil {
		return nil, err
	}
	if secret == nil {
		return nil, errors.New("the schedule does not exist")
	}

	if err := cli.Decode(secret.Data["snapshots"], &snapshots); err != nil {
		return nil, err
	}

	for i := range snapshots {
		snapshots[i].schedule = schedule
	}
	return snapshots, nil
}

// mergeNewestFirst keeps the order within each list, because the server's order is more reliable than the timestamps.
func mergeNewestFirst(a, b []scheduledSnapshot) (merged []scheduledSnapshot) {
	for len(a) > 0 && len(b) > 0 {
		if b[0].Created.After(a[0].Created) {
			a, b = b, a // so that a starts with the newer snapshot
		}
		merged = append(merged, a[0])
		a = a[1:]
	}
	return slices.Concat(merged, a, b)
}

// planAndApply loads a snapshot, and returns the paths that a recovery would write. If there are any, it calls apply before unloading. A
// snapshot that cannot be checked stops the search: skipping it could recover an older value than the user expects.
func (s snapshotSearch) planAndApply(
	ctx context.Context, snapshot scheduledSnapshot, apply func(snapshotSearch, context.Context, scheduledSnapshot, recoveryPlan) error,
) (recoveryPlan, error) {
	status, err := loadScheduled(ctx, s.call, s.root, snapshot.schedule, snapshot.URL)
	if err != nil {
		return recoveryPlan{}, s.errorf("Error loading %s, so the search stopped: %w\n"+
			"To use another snapshot, load it and pass -snapshot-id", cli.Printable(snapshot.URL), err)
	}
	s.options.snapshotID = fmt.Sprint(status.Data["snapshot_id"])
	defer unloadSnapshot(ctx, s.call, s.root, s.options.snapshotID)

	if err := s.options.checkServer(ctx, s.call, s.client); err != nil {
		return recoveryPlan{}, err
	}

	plan, err := s.plan(ctx)
	if err != nil {
		return recoveryPlan{}, cli.APIError("Error checking "+cli.Printable(snapshot.URL)+", so the search stopped", err)
	}
	undoesRecovery := plan.alreadyRecovered != ""
	if undoesRecovery && s.options.version == 0 {
		return recoveryPlan{}, cli.Responsef("Nothing was written, because %s still has the value from an earlier recovery. "+
			"To recover another value, load its snapshot with \"vault operator raft snapshot load\", and pass -snapshot-id",
			cli.Printable(plan.alreadyRecovered))
	}

	if len(plan.paths) == 0 {
		return plan, nil
	}
	return plan, apply(s, ctx, snapshot, plan)
}

// recoverFrom requires snapshot to be loaded.
func (s snapshotSearch) recoverFrom(ctx context.Context, snapshot scheduledSnapshot, _ recoveryPlan) error {
	s.printChoice(ctx, snapshot)
	if !snapshot.Own && !s.options.dryRun {
		return cli.Responsef("Nothing was recovered, because the schedule cannot confirm that it wrote this snapshot. "+
			"The snapshot may be from before an upgrade, from before a restore, or from a copy of this cluster. "+
			"If it is the right one, run:\n"+
			"    VAULT_NAMESPACE= vault operator raft snapshot load -auto-snapshot-config=%s -url=%s\n"+
			"Then repeat this command with -snapshot-id", snapshot.schedule, cli.Printable(snapshot.URL))
	}

	if s.options.recursive {
		return s.recoverUnsettled(ctx, snapshot.URL)
	}
	return s.options.recoverPath(ctx, s.call, s.client, s.source, s.target)
}

// recoverOlder recovers each path that the folder still lacks from the first of the snapshots that has it.
// It only reports the paths that are not safe to recover unasked. first is the plan that was already carried out.
func (s snapshotSearch) recoverOlder(ctx context.Context, older []scheduledSnapshot, first recoveryPlan) error {
	s.options.overwrite = false // or every secret that ever changed would lose its last change
	s.isAtOlder = true
	isKVMount := slices.Contains([]string{"kv", "generic", "cubbyhole"}, cli.MountType(ctx, s.client, s.target.APIPath("data")))

	recoverOrReport := func(s snapshotSearch, ctx context.Context, snapshot scheduledSnapshot, plan recoveryPlan) error {
		var reason string
		switch {
		case !snapshot.Own:
			reason = "the schedule " + snapshot.schedule + " cannot confirm that it wrote the snapshot"
		case !isKVMount:
			reason = "it may grant access that was revoked on purpose"
		case plan.earlierMount != "" && plan.earlierMount != first.earlierMount:
			reason = "it belonged to an earlier mount at this path"
		default:
			return s.recoverFrom(ctx, snapshot, plan)
		}

		reason += ". To recover it, load " + cli.Printable(snapshot.URL) + " and pass -snapshot-id"
		for _, path := range plan.paths {
			s.report.add(s.call, recoveredPath{Path: path, Outcome: "failed", Error: reason, Snapshot: snapshot.URL})
		}
		return nil
	}

	for _, snapshot := range older {
		if _, err := s.planAndApply(ctx, snapshot, recoverOrReport); err != nil {
			return s.errorf("Older snapshots may have more missing paths. %w", err)
		}
	}
	return nil
}

// recoveryPlan is what a recovery from one snapshot would do.
type recoveryPlan struct {
	paths            []string // that it would write
	alreadyRecovered string   // one of them whose live value an earlier recovery wrote, or ""
	earlierMount     string   // identifies the snapshot's mount, if the live mount has replaced it
}

// plan does a dry run of the recovery from the loaded snapshot.
func (s snapshotSearch) plan(ctx context.Context) (plan recoveryPlan, err error) {
	dry := s.options
	dry.dryRun = true

	type pathPair struct{ source, target cli.KVPath }
	pairs := []pathPair{{s.source, s.target}}
	if dry.recursive {
		names, err := dry.listBelow(ctx, s.call, s.client, s.source)
		if err != nil && !snapshotLacksPath(err) {
			return plan, err
		}
		pairs = nil
		for _, name := range names {
			pairs = append(pairs, pathPair{s.source.Child(name), s.target.Child(name)})
		}
	}

	for _, pair := range pairs {
		path := pair.target.APIPath("data")
		if s.report.isSettled(path) {
			continue
		}

		secret, err := dry.sendRecovery(ctx, s.client, pair.source, pair.target)
		if snapshotLacksPath(err) {
			continue
		}
		if dry.recursive && errors.Is(err, errSpaceInSource) { // no snapshot could recover it, so it must not choose one
			s.report.add(s.call, recoveredPath{Path: path, Outcome: "failed", Error: err.Error()})
			continue
		}
		if dry.recursive && cli.IsStatus(err, http.StatusBadRequest, http.StatusForbidden) { // the folder's report will show the rejection
			plan.paths = append(plan.paths, path)
			continue
		}
		if err != nil {
			return plan, dry.adviseRecursive(ctx, s.call, s.client, pair.source, err)
		}

		outcome := secret.Data["outcome"]
		if outcome == "updated" && secret.Data["not_compared"] == true { // the newest snapshot may have the mistake too
			return plan, fmt.Errorf("your token cannot read %s, so the server does not reveal which snapshot has a different value. "+
				"Grant read on that path, or load a snapshot and pass -snapshot-id", cli.Printable(path))
		}
		if outcome == "created" || outcome == "updated" {
			plan.paths = append(plan.paths, path)
			plan.earlierMount, _ = secret.Data["earlier_mount"].(string)
			if secret.Data["already_recovered"] == true {
				plan.alreadyRecovered = path
			}
		}
	}
	return plan, nil
}

// snapshotLacksPath reports whether err means that the snapshot has no such value, mount or namespace.
func snapshotLacksPath(err error) bool {
	refused, ok := errors.AsType[*api.ResponseError](err)
	if !ok || refused.StatusCode != http.StatusBadRequest {
		return false
	}
	text := strings.Join(refused.Errors, " ")
	return strings.HasPrefix(text, nothingToRecover) || strings.HasPrefix(text, "the snapshot has no ") // returned by a list request
}

// printChoice prints the chosen snapshot. With -format, it prints to stderr, so that stdout stays parsable.
func (s snapshotSearch) printChoice(ctx context.Context, snapshot scheduledSnapshot) {
	text := fmt.Sprintf("Snapshot: %s\nTaken:    %s", cli.Printable(snapshot.URL), cli.FormatTime(snapshot.Created))
	if changes := s.fieldChanges(ctx); len(changes) > 0 {
		text += "\nChanges:  " + cli.Printable(strings.Join(changes, ", "))
	}

	if s.call.IsTable() {
		s.call.Println(text)
	} else {
		fmt.Fprintln(s.call.Stderr, text)
	}
}

// fieldChanges lists the fields of a KV secret that the recovery changes, without values. It returns nil if they are unreadable.
func (s snapshotSearch) fieldChanges(ctx context.Context) (changes []string) {
	if s.options.recursive || s.options.version > 0 || cli.MountType(ctx, s.client, s.target.APIPath("data")) != "kv" {
		return nil
	}

	old, oldErr := readFields(ctx, s.client, s.source, map[string][]string{"read_snapshot_id": {s.options.snapshotID}})
	live, liveErr := readFields(ctx, s.client, s.target, nil)
	if oldErr != nil || liveErr != nil {
		return nil
	}

	for _, name := range cli.SortedKeys(old) {
		if value, exists := live[name]; !exists {
			changes = append(changes, "adds "+name)
		} else if !cli.SameJSON(value, old[name]) {
			changes = append(changes, "replaces "+name)
		}
	}
	for _, name := range cli.SortedKeys(live) {
		if _, exists := old[name]; !exists {
			changes = append(changes, "removes "+name)
		}
	}
	return changes
}

func readFields(ctx context.Context, client *api.Client, t cli.KVPath, query map[string][]string) (map[string]any, error) {
	data, err := cli.DataOf(client.Logical().ReadWithDataWithContext(ctx, t.APIPath("data"), query))
	if t.V2 {
		data, _ = data["data"].(map[string]any)
	}
	return data, err
}

// searchRules returns the rules that the search needs in the root namespace, for -output-policy.
func (o *recoverOptions) searchRules() []cli.PolicyRule {
	name := cmp.Or(o.schedule, "*")
	rules := []cli.PolicyRule{
		{Path: sysapi.SnapshotAutoPath + "status/" + name, Capabilities: []string{"read"}},
		{Path: sysapi.SnapshotAutoPath + "snapshots/" + name, Capabilities: []string{"read"}},
		{Path: sysapi.SnapshotAutoPath + "snapshot-load/" + name, Capabilities: []string{"update"}},
		{Path: snapshotLoadPath + "/*", Capabilities: []string{"read", "delete"}},
	}
	if o.schedule == "" {
		rules = append(rules, cli.PolicyRule{Path: sysapi.SnapshotAutoPath + "config", Capabilities: []string{"list", "sudo"}})
	}
	return rules
}
