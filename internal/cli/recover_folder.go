package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"
)

// nothingToRecover is engine.NothingToRecover, which this package may not import.
const nothingToRecover = "nothing to recover: "

// recoveredPath is one line in the report of recover -recursive.
type recoveredPath struct {
	Path     string   `json:"path"`
	Outcome  string   `json:"outcome"` // the server's, or "deleted" (in the snapshot too), or "failed"
	Error    string   `json:"error,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

func (t kvTarget) child(name string) kvTarget {
	t.key = strings.TrimPrefix(t.key+"/"+name, "/")
	return t
}

// recoverFolder sends one request for each path below source. A rejected path does not stop the others.
func (o *recoverOptions) recoverFolder(ctx context.Context, c *call, client *api.Client, source, target kvTarget) error {
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" }) // the responses have no secrets, and this command reads them
	names, err := o.listBelow(ctx, c, client, source, "")
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return answerf("The snapshot has nothing below %s. For a single secret, leave out -recursive", source.path("metadata"))
	}
	report, counts := make([]recoveredPath, 0, len(names)), map[string]int{}
	var stopped error
	for i, name := range names {
		c.statusLine.set(fmt.Sprintf("Recovering: %d of %d", i+1, len(names)))
		line := recoveredPath{Path: target.child(name).path("data")}
		secret, err := o.sendRecovery(ctx, client, source.child(name), target.child(name))
		if stopped = line.record(secret, err); stopped != nil {
			stopped = apiError("Error recovering "+line.Path+". Run the command again to continue", stopped)
			break
		}
		report = append(report, line)
		counts[line.Outcome]++
		if c.isTable() && line.Outcome != "unchanged" {
			c.println(strings.TrimSpace(fmt.Sprintf("%-7s  %s  %s%s", line.Outcome, line.Path, line.Error, strings.Join(line.Warnings, " "))))
		}
	}
	if err := errors.Join(c.print(report, func() string { return o.summary(counts) }), stopped); err != nil {
		return err
	}
	if counts["failed"] > 0 {
		return answerf("%d of %d paths could not be recovered", counts["failed"], len(names))
	}
	return nil
}

// record stores the result of one request. It returns only errors that are not specific to this path.
func (p *recoveredPath) record(secret *api.Secret, err error) error {
	refused, _ := errors.AsType[*api.ResponseError](err)
	switch {
	case err == nil:
		p.Outcome, p.Warnings = fmt.Sprint(secret.Data["outcome"]), recoverWarnings(secret)
		return nil
	case !isStatus(err, http.StatusBadRequest, http.StatusForbidden):
		return err
	}
	text := strings.Join(strings.Fields(strings.Join(refused.Errors, " ")), " ")
	switch {
	case strings.HasPrefix(text, "no snapshot with this ID"):
		return err
	case strings.HasPrefix(text, nothingToRecover):
		p.Outcome = "deleted"
	default:
		p.Outcome, p.Error = "failed", strings.TrimPrefix(text, "1 error occurred: * ")
	}
	return nil
}

func (o *recoverOptions) summary(counts map[string]int) string {
	parts := []string{fmt.Sprintf("%d created, %d updated, %d unchanged", counts["created"], counts["updated"], counts["unchanged"])}
	for _, kind := range [][2]string{{"skipped", "skipped because a live value exists (add -overwrite to replace it)"}, {"deleted", "deleted in the snapshot too"}, {"failed", "failed"}} {
		if n := counts[kind[0]]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, kind[1]))
		}
	}
	if o.dryRun {
		return "Dry run, nothing was written: " + strings.Join(parts, ", ")
	}
	return strings.Join(parts, ", ")
}

// listBelow recursively lists a subfolder of root in the snapshot. The paths are relative to root.
func (o *recoverOptions) listBelow(ctx context.Context, c *call, client *api.Client, root kvTarget, subfolder string) ([]string, error) {
	path := root.child(subfolder).path("metadata")
	secret, err := (&page{snapshot: snapshotID(o.snapshotID)}).list(ctx, c, client, path)
	if err != nil || secret == nil {
		return nil, apiError("Error listing "+path, err)
	}
	var names []string
	keys, _ := secret.Data["keys"].([]any)
	for _, key := range keys {
		found := []string{subfolder + fmt.Sprint(key)}
		if strings.HasSuffix(found[0], "/") {
			if found, err = o.listBelow(ctx, c, client, root, found[0]); err != nil {
				return nil, err
			}
		}
		names = append(names, found...)
	}
	return names, nil
}
