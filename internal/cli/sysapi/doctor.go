package sysapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/observe/health"
)

// DoctorExitError returns the exit code for a report's status.
func DoctorExitError(report doctor.Report) error {
	switch report.Status {
	case doctor.OK, doctor.Development:
		return nil
	case doctor.Critical:
		return cli.Silent(1)
	case doctor.Warning, doctor.Trial: // a script must notice a production server that runs as a trial
		return cli.Silent(2)
	}
	return cli.Silent(3)
}

// FetchReport returns the server's report, or else one that says why there is none.
func FetchReport(ctx context.Context, client *api.Client) (doctor.Report, error) {
	var resp struct{ Data doctor.Report }
	var header http.Header
	recording := client.WithResponseCallbacks(func(r *api.Response) { header = r.Header })
	err := cli.RequestJSON(ctx, recording, http.MethodGet, "sys/doctor", nil, &resp)
	if cli.IsInterceptedRequest(err) {
		return resp.Data, err
	}
	if err == nil {
		if resp.Data.Status != "" {
			return resp.Data, nil
		}
		err = errors.New("the response has no report; omit -wrap-ttl, and check the address")
	}

	o := doctor.Outage{Address: client.Address(), Err: errors.New(err.Error())}
	if hint := cli.Hint(err); hint != "" {
		o.Err = fmt.Errorf("%v. %s", err, hint)
	}
	if refused, ok := errors.AsType[*api.ResponseError](err); ok {
		describeRefusal(ctx, client, refused, header, &o)
	}
	return o.Report(time.Now()), nil
}

func describeRefusal(ctx context.Context, client *api.Client, refused *api.ResponseError, header http.Header, o *doctor.Outage) {
	switch refused.StatusCode {
	case http.StatusForbidden:
		o.Denied = true
		if status, err := FetchStatus(ctx, client); err == nil && status.Fault.HasKind(health.ClockWrong) { // that may be the cause
			o.Faults = []health.Fault{*status.Fault}
		}
		return
	case http.StatusNotFound:
		o.Err = errors.New("the server has no sys/doctor; check the address and the namespace, and that the server is not Vault")
		return
	}

	o.Err = fmt.Errorf("status %d: %s", refused.StatusCode, strings.Join(refused.Errors, "; "))
	outage, isTyped := health.OutageIn(header)
	o.Outage = outage

	status, err := FetchStatus(ctx, client)
	if err != nil {
		return
	}

	if !isTyped && status.Fault != nil {
		o.Faults = []health.Fault{*status.Fault}
	}
	if status.Sealed { // the reverse proves nothing: behind a load balancer, the status may come from another node
		o.Reason = health.Sealed
	}

	o.Uninitialized = !status.Initialized
	if status.Restore != nil && status.Restore.State == restoreWaiting {
		o.RestoreWait = strings.Join(status.Warnings, " ")
	}
	o.Removed = status.RemovedFromCluster != nil && *status.RemovedFromCluster
	o.Keys = doctor.Keys{
		Shares:       status.N,
		Threshold:    status.T,
		Auto:         status.RecoverySeal,
		SharesUnseal: status.SharesUnseal != nil && *status.SharesUnseal,
	}
	for _, s := range status.Seals {
		if s.UnhealthySince != "" {
			o.FailingSeals = append(o.FailingSeals, doctor.Reading{Name: s.Name, Text: s.Problem})
		}
	}
}

// FormatReport prints each fix once. Fixes are not wrapped, so that they can be copied.
func FormatReport(r doctor.Report, painter cli.Painter) string {
	const indent = "          "
	var lines []string
	add := func(line string) { lines = append(lines, cli.Printable(line)) }
	addWithStatus := func(line string, status doctor.Status) {
		word := string(status)
		lines = append(lines, strings.Replace(cli.Printable(line), word, painter.Paint(statusColour(status), word), 1))
	}
	addFinding := func(f doctor.Finding, checkStatus doctor.Status) {
		text := fmt.Sprintf("%s [%s]", f.Message, f.Code)
		if f.Severity == checkStatus {
			add(indent + text)
		} else {
			addWithStatus(fmt.Sprintf("%s(%s) %s", indent, f.Severity, text), f.Severity)
		}
	}

	lines = append(lines, painter.Paint(statusColour(r.Status), cli.Printable(r.Summary)))
	if r.Restore != "" {
		add(r.Restore)
	}
	add("")

	printed := map[string]bool{"vault operator doctor": true} // do not suggest the command that is running
	for _, c := range r.Checks {
		heading := fmt.Sprintf("%-10s%s", c.Status, c.Question)
		if len(c.Causes) > 0 {
			heading += " (see " + strings.Join(c.Causes, ", ") + ")"
		}
		addWithStatus(heading, c.Status)
		if c.Summary != "" {
			add(indent + c.Summary)
		}

		for _, f := range c.Findings {
			if f.Message == doctor.NeedsReport {
				continue
			}

			addFinding(f, c.Status)
			if !printed[f.Fix] {
				for command := range strings.SplitSeq(f.Fix, "\n") {
					add(indent + "    " + command)
				}
			}
			printed[f.Fix] = true
		}

		for _, f := range c.Accepted {
			f.Severity = doctor.Accepted
			addFinding(f, c.Status)
		}
	}

	if r.Status == doctor.Warning {
		add("")
		add("To accept a warning, add its [code] to the setting accepted_warnings, or the Helm value server.acceptedWarnings.")
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

func statusColour(status doctor.Status) cli.Colour {
	switch status {
	case doctor.OK:
		return cli.Green
	case doctor.Warning, doctor.Unknown, doctor.Trial:
		return cli.Yellow
	case doctor.Critical:
		return cli.Red
	}
	return cli.NoColour
}
