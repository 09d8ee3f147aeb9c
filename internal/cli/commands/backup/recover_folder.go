package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// nothingToRecover is engine.NothingToRecover, which this package may not import.
const nothingToRecover = "nothing to recover: "

// recoveredPath is one line in the report of recover -recursive.
type recoveredPath struct {
	Path     string   `json:"path"`
	Outcome  string   `json:"outcome"` // the server's, or "deleted" (in the snapshot too), or "failed"
	Error    string   `json:"error,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Snapshot string   `json:"snapshot,omitempty"` // its URL, if a search chose it

	wasDeletedEarlier bool // it was recovered, and a newer snapshot already lacked it
}

func (p *recoveredPath) text(format cli.NameFormat) string {
	return strings.TrimSpace(fmt.Sprintf("%-7s  %s  %s%s", p.Outcome, format(p.Path), p.Error, strings.Join(p.Warnings, " ")))
}

// folderReport has the result of recover -recursive for each path.
type folderReport map[string]recoveredPath

// isSettled reports whether path needs no older snapshot. A failure settles it, because an older value is not what the user expects.
func (r folderReport) isSettled(path string) bool {
	line, ok := r[path]
	mayBeInOlder := line.Outcome == "deleted" && line.Snapshot != "" // only a search continues
	return ok && !mayBeInOlder
}

// add records a result, and prints it if it is final.
func (r folderReport) add(c *cli.Call, line recoveredPath) {
	r[line.Path] = line
	if c.IsTable() && r.isSettled(line.Path) && line.Outcome != "unchanged" {
		c.Println(line.text(c.OutName))
	}
}

// adviseRecursive adds -recursive to the error of a rejected recovery, if source is a folder in the loaded snapshot.
func (o *recoverOptions) adviseRecursive(ctx context.Context, c *cli.Call, client *api.Client, source cli.KVPath, err error) error {
	if o.recursive || !cli.IsStatus(err, http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed) {
		return err
	}

	listing := &cli.Page{Snapshot: cli.SnapshotID(o.snapshotID)}
	keys, listErr := listing.List(ctx, c, client, source.APIPath("metadata"))
	switch {
	case keys != nil && keys.Data["keys"] != nil:
		return fmt.Errorf("%w\n\n%s is a folder: add -recursive", err, cli.Printable(source.Mount+source.Key))
	case cli.IsStatus(listErr, http.StatusForbidden) && snapshotLacksPath(err):
		return fmt.Errorf("%w\n\nIf the path is a folder, add -recursive", err)
	}
	return err
}

// recoverUnsettled sends one request for each unsettled path in the loaded snapshot's folder. A rejected path does not stop the others.
func (s snapshotSearch) recoverUnsettled(ctx context.Context, snapshotURL string) error {
	names, err := s.options.listBelow(ctx, s.call, s.client, s.source)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return cli.Responsef("The snapshot has nothing below %s. For a single secret, leave out -recursive", s.source.APIPath("metadata"))
	}

	for i, name := range names {
		line := recoveredPath{Path: s.target.Child(name).APIPath("data"), Snapshot: snapshotURL}
		if s.report.isSettled(line.Path) {
			continue
		}

		s.call.StatusLine.Set(fmt.Sprintf("Recovering: %d of %d", i+1, len(names)))
		secret, err := s.options.sendRecovery(ctx, s.client, s.source.Child(name), s.target.Child(name))
		if err := line.record(secret, err); err != nil {
			return cli.APIError("Error recovering "+line.Path+". Run the command again to continue", err)
		}

		wasUndeleted := line.Outcome == "updated" && !s.options.overwrite // -overwrite also updates live values
		wasDeleted := line.Outcome == "created" || wasUndeleted
		line.wasDeletedEarlier = wasDeleted && s.isAtOlder
		s.report.add(s.call, line)
	}
	return nil
}

// finishReport prints the rest of a folder's report, and returns the command's error.
// stopped is the error that interrupted the recovery, or nil.
func (s snapshotSearch) finishReport(stopped error) error {
	if len(s.report) == 0 {
		return stopped
	}

	var lines []recoveredPath
	counts := map[string]int{}
	for _, path := range slices.Sorted(maps.Keys(s.report)) {
		line := s.report[path]
		lines = append(lines, line)
		counts[line.Outcome]++
		if s.call.IsTable() && !s.report.isSettled(path) { // add prints only settled paths
			s.call.Println(line.text(s.call.OutName))
		}
	}

	printErr := s.call.Print(lines, func() string { return s.options.summary(counts) })
	s.warnOfDeleted(lines, counts)
	if err := errors.Join(printErr, stopped); err != nil {
		return err
	}
	if counts["failed"] > 0 {
		return cli.Responsef("%d of %d paths could not be recovered", counts["failed"], len(lines))
	}
	return nil
}

// record stores the result of one request. It returns only errors that are not specific to this path.
func (p *recoveredPath) record(secret *api.Secret, err error) error {
	if err == nil {
		p.Outcome = fmt.Sprint(secret.Data["outcome"])
		p.Warnings = recoverWarnings(secret)
		return nil
	}
	if errors.Is(err, errSpaceInSource) {
		p.Outcome = "failed"
		p.Error = err.Error()
		return nil
	}
	if !cli.IsStatus(err, http.StatusBadRequest, http.StatusForbidden) {
		return err
	}

	refused, _ := errors.AsType[*api.ResponseError](err)
	text := strings.Join(strings.Fields(strings.Join(refused.Errors, " ")), " ")
	switch {
	case strings.HasPrefix(text, "no snapshot with this ID"):
		return err
	case strings.HasPrefix(text, nothingToRecover):
		p.Outcome = "deleted"
	default:
		p.Outcome = "failed"
		p.Error = strings.TrimPrefix(text, "1 error occurred: * ")
	}
	return nil
}

func (o *recoverOptions) summary(counts map[string]int) string {
	parts := []string{fmt.Sprintf("%d created, %d updated, %d unchanged", counts["created"], counts["updated"], counts["unchanged"])}
	others := []struct{ outcome, label string }{
		{"skipped", "skipped because a live value exists (add -overwrite to replace it)"},
		{"deleted", "deleted in the snapshot too"},
		{"failed", "failed"},
	}
	for _, other := range others {
		if n := counts[other.outcome]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, other.label))
		}
	}

	if o.dryRun {
		return "Dry run, nothing was written: " + strings.Join(parts, ", ")
	}
	return strings.Join(parts, ", ")
}

// listBelow returns the secrets below root in the snapshot, relative to root.
func (o *recoverOptions) listBelow(ctx context.Context, c *cli.Call, client *api.Client, root cli.KVPath) ([]string, error) {
	query := cli.SnapshotID(o.snapshotID).AddTo(url.Values{"list": {"true"}}, c, root.APIPath("metadata"))
	list := func(folder string) ([]string, error) {
		path := root.Child(folder).APIPath("metadata")
		data, err := cli.DataOf(client.Logical().ReadWithDataWithContext(ctx, path, query))
		return cli.Strings(data["keys"]), cli.APIError("Error listing "+c.ErrName(path), err)
	}

	tree, err := cli.KVWalker{List: list}.Walk(root)
	return tree.Names, cmp.Or(err, errors.Join(tree.Unlisted...))
}
