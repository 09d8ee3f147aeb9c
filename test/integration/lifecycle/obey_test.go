//go:build integration

package lifecycle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// personsWork has the findings that no pasted command can cure, and why. If fixHas is set, that holds only for such a fix.
var personsWork = map[string]struct{ reason, fixHas string }{
	"too_few_nodes":         {reason: "it needs more machines"},
	"manual_unseal":         {reason: "the owner must decide where to keep a seal's key"},
	"backup_missing":        {reason: "it needs a bucket and its credentials"},
	"audit_missing":         {reason: "the owner must decide where the records go"},
	"disk_space":            {reason: "the owner must choose what to delete, or buy a disk"},
	"data_repaired":         {reason: "the owner must examine the disk, and the warning lasts a day"},
	"storage_volatile":      {reason: "TMPDIR is in memory, so it needs a disk"},
	"seal_file_volatile":    {reason: "TMPDIR is in memory, so it needs a disk"},
	"restore_misconfigured": {reason: "the owner must edit the configuration"},
	"backup_unrestorable":   {reason: "the owner must choose another prefix", fixHas: "<NEW_PREFIX>"},
	"backup_paused":         {reason: "the owner must choose another prefix", fixHas: "<NEW_PREFIX>"},
	"config_changed":        {reason: "the owner must accept an outage", fixHas: "Not safe now, because the cluster stays down"},
}

func isPersonsWork(f doctor.Finding) bool {
	work, isListed := personsWork[f.Code]
	return isListed && strings.Contains(f.Fix, work.fixHas)
}

// obey does once what the nodes advise, and returns the findings. It may be called in the middle of any fault.
//
// The owner waits until each launched server responds or exits, obeys the errors of those that have exited,
// and then the doctor of every other one. A machine without power stays off, and one that is cut off is left alone.
// Afterwards, nodes may have been started, restarted, unsealed or replaced. One that has exited has no process.
func obey(o *owner) (findings []doctor.Finding) {
	o.t.Helper()
	hasData := func(m *machine) bool { return len(m.storageFiles(manifestFile)) > 0 }
	hadData := slices.ContainsFunc(o.nodes, hasData)

	reachable := slices.DeleteFunc(slices.Clone(o.nodes), func(m *machine) bool { return m.isCutOff })
	for _, m := range reachable {
		awaitStart(m)
	}
	for _, m := range reachable {
		if m.isIdle {
			obeyExitError(o, m)
		}
	}

	running := slices.DeleteFunc(reachable, func(m *machine) bool { return m.process == nil })
	reports := askDoctors(o, running)
	if i := slices.IndexFunc(reports, isDenied); i >= 0 { // the token has expired, and its fix reveals the real findings
		obeyFindings(o, running[i], reports[i])
		reports = askDoctors(o, running)
	}

	for i, m := range running {
		// A standby relays the active node's report, so most findings come several times.
		fresh := slices.DeleteFunc(reports[i], func(f doctor.Finding) bool { return slices.Contains(findings, f) })
		findings = append(findings, fresh...)

		stops := o.serviceStops
		obeyFindings(o, m, fresh)
		if o.serviceStops != stops { // the remaining reports are out of date
			copy(reports[i+1:], askDoctors(o, running[i+1:]))
		}
	}

	if hadData && !slices.ContainsFunc(o.nodes, hasData) {
		o.t.Fatal("invariant 12: the owner has obeyed, and now no node has the data")
	}
	_ = o.findActiveAmong(running) // there may be none
	return findings
}

func isDenied(findings []doctor.Finding) bool {
	return slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Code == "permission_denied" })
}

// obeyUntilOK checks invariant 13, so the fault must be over. Machines without power get it back.
func obeyUntilOK(o *owner) {
	o.t.Helper()
	o.configure()
	for _, m := range o.nodes {
		if m.process == nil {
			m.launch()
		}
	}

	isExcused := func(f doctor.Finding) bool {
		hasLostMember := f.Code == "too_few_nodes" && len(o.nodes) >= 3
		return isPersonsWork(f) && !hasLostMember
	}

	o.halfReplaced = nil // a fault may have interrupted it, and the advice must now finish it
	o.site.await("invariant 13: the advice must make the report ok", func() error {
		findings := obey(o)
		if o.halfReplaced != nil {
			o.t.Fatalf("invariant 13: a replacement was left half done: %v", o.halfReplaced)
		}
		if left := slices.DeleteFunc(findings, isExcused); len(left) > 0 {
			return fmt.Errorf("%+v", left)
		}
		if i := slices.IndexFunc(o.nodes, func(m *machine) bool { return m.process == nil }); i >= 0 {
			return fmt.Errorf("%s exits: %s", o.nodes[i], o.nodes[i].exitError())
		}
		return nil
	})
	o.settle()
}

// awaitStart returns when the server responds, or has exited.
func awaitStart(m *machine) {
	if m.process == nil {
		return
	}

	m.site.await("start "+m.name, func() error {
		select {
		case <-m.process.Exited():
			m.process, m.isIdle = nil, true
			return nil
		default:
			return m.call("", "GET", "sys/seal-status", nil, nil)
		}
	})
}

// exitError returns the end of the log, from the last line that is an error of the command itself.
func (m *machine) exitError() string {
	log, err := os.ReadFile(m.log())
	m.site.must(err)

	starts := regexp.MustCompile(`(?m)^Error`).FindAllIndex(log, -1)
	if starts == nil {
		m.site.t.Fatalf("%s has exited without an error", m)
	}
	return strings.TrimSpace(string(log[starts[len(starts)-1][0]:]))
}

func obeyExitError(o *owner, m *machine) {
	text := m.exitError()
	o.logf("    %s has exited: %s", m, text)
	o.tally.add("obeyed: an exit", 1)

	steps := interpret(o, text)
	if len(steps) == 0 {
		o.t.Fatalf("invariant 12: %s has exited, and the owner does not know what to do: %s", m, text)
	}
	for _, step := range steps {
		step.do(o, m, step.match)
	}
}

// askDoctors returns the findings that each node's doctor prints. It asks all at once, because an outage delays each.
func askDoctors(o *owner, nodes []*machine) [][]doctor.Finding {
	outputs := make([][]byte, len(nodes))
	var wg sync.WaitGroup
	for i, m := range nodes {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), poll.Timeout)
			defer cancel()
			outputs[i], _ = ownersCommand(ctx, o, m, o.site.cliBinary, "operator", "doctor", "-format=json").Output() // it fails with any finding
		})
	}
	wg.Wait()

	findings := make([][]doctor.Finding, len(nodes))
	for i, output := range outputs {
		var report doctor.Report
		if err := json.Unmarshal(output, &report); err != nil {
			o.t.Fatalf("the doctor of %s printed no report: %v\n%s", nodes[i], err, output)
		}

		for _, check := range report.Checks {
			findings[i] = append(findings[i], check.Findings...)
		}
	}
	return findings
}

// obeyFindings runs the fixes that m's doctor has printed. Like the CLI, it skips repetitions, and the advice to run the doctor.
func obeyFindings(o *owner, m *machine, findings []doctor.Finding) {
	done := map[string]bool{"vault operator doctor": true}
	for _, f := range findings {
		if !done[f.Fix] {
			obeyFinding(o, m, f)
		}
		done[f.Fix] = true
	}
}

var placeholder = regexp.MustCompile(`<[A-Z_]+>`)

func obeyFinding(o *owner, m *machine, f doctor.Finding) {
	if f.Code == "audit_missing" { // its fix may name a file outside the site
		return
	}

	fix := fillPlaceholders(o, m, f.Fix)
	if unknown := placeholder.FindString(fix); unknown != "" {
		if !isPersonsWork(f) {
			o.t.Fatalf("invariant 12: the owner has no value for %s in %+v", unknown, f)
		}
		return
	}

	o.logf("    obey the doctor of %s: [%s] %s\n%s", m, f.Code, f.Message, fix)
	o.tally.add("obeyed: "+f.Code, 1)

	subject := findSubject(o, m, fix)
	steps := interpret(o, readComments(fix))
	if err := paste(o, m, fix); err != nil { // in a fault, that may be right
		o.logf("    which failed: %.400s", strings.Join(strings.Fields(err.Error()), " "))
		if errors.Is(err, errUnreachable) || strings.Contains(fix, "&&\n") {
			return
		}
	}

	restores := o.restores
	for _, step := range steps {
		step.do(o, subject, step.match)
		if o.restores != restores { // the remaining steps are the alternative
			return
		}
	}
}

func fillPlaceholders(o *owner, m *machine, fix string) string {
	other := "http://127.0.0.1:0" // fails at once, unlike a paused server
	for _, peer := range o.without(m) {
		if !peer.isCutOff {
			other = peer.addr()
		}
	}

	// The schedules' settings are right, so the owner takes the alternative, and waits for the cause to pass.
	fix = regexp.MustCompile(`.*<SETTING>=<VALUE>;  # or remove the cause that the error names\n`).ReplaceAllString(fix, "")
	return strings.NewReplacer("<OTHER_NODE>", other, "-config=<CONFIG_FILE>", "-config=config.hcl").Replace(fix)
}

var comments = regexp.MustCompile(`(?m)(^| )# .*`)

// readComments returns the comments of a fix, without the quotes that protect them in zsh.
func readComments(fix string) string {
	text := strings.Join(comments.FindAllString(fix, -1), "\n")
	text = regexp.MustCompile(`(?m)^ ?# ["'](.*)["']$`).ReplaceAllString(text, "# $1")
	return strings.ReplaceAll(text, `'\''`, "'")
}

// findSubject returns the machine that a fix is about. That is the one that printed it, unless it has a command for another.
func findSubject(o *owner, printer *machine, fix string) *machine {
	for _, m := range o.nodes {
		if strings.Contains(fix, " "+m.host+" ") {
			return m
		}
	}
	return printer
}
