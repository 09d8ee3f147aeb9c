package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// clearance is the result of checking that the cluster survives a command. Every command in disruptive.go needs one.
// The zero value allows nothing.
type clearance struct {
	isGranted bool
	obstacle  string // a clause that says why not
	liveCheck string // a command that fails once the clearance is out of date, or ""
}

// The actions that a live check names.
const (
	restartAction = "restart"
	replaceAction = "replace"
)

// recheck returns a command that fails once m may no longer be disrupted.
//
// On machines, it searches a new report for its own text. So it also fails once the finding is cured, and if the shell's
// VAULT_ADDR leads to another cluster. The owner of pods may have only kubectl, so there it checks the other voters' probes.
func (f Facts) recheck(action string, m Member) string {
	if f.Namespace != "" {
		return f.checkReady(func(other Member) bool { return other.ID != m.ID })
	}

	text := quote("still safe to " + action + " " + m.ID + " (" + m.Address + ")")
	return `{ echo "$(` + rerun + `)" | grep -F ` + text + " >/dev/null || ! echo 'Nothing was changed. Run the doctor again.'; }"
}

// checkReady returns a command that fails unless the dependable voters that match are still unsealed, or "" if there are none.
func (f Facts) checkReady(matches func(Member) bool) string {
	var pods, statuses []string
	for _, m := range f.Members {
		if m.Voter && f.isDependable(m) && matches(m) {
			pods = append(pods, "pod/"+f.commands().nodeName(m))
			statuses = append(statuses, "vault status -address="+quote(m.APIAddr))
		}
	}

	if f.Namespace == "" || pods == nil {
		return strings.Join(statuses, " && ")
	}
	return "kubectl wait -n " + quote(f.Namespace) + " " + strings.Join(pods, " ") + " --for=condition=Ready --timeout=15s"
}

// grant clears m, unless the report has cleared another node.
func (f Facts) grant(action string, m Member) clearance {
	switch {
	case f.cleared != "" && f.cleared != m.ID:
		return denied("node %s comes first", f.cleared)
	case len(f.Members) == 1: // no other node can fail meanwhile
		return clearance{isGranted: true}
	}
	return clearance{isGranted: true, liveCheck: f.recheck(action, m)}
}

// firstCleared returns the ID of the first member that r replaces, or else restarts, or "".
func (f Facts) firstCleared(r Report) string {
	for _, action := range []string{replaceAction, restartAction} {
		for _, c := range r.Checks {
			for _, finding := range c.Findings {
				i := slices.IndexFunc(f.Members, func(m Member) bool { return f.disrupts(finding.Fix, action, m) })
				if i >= 0 {
					return f.Members[i].ID
				}
			}
		}
	}
	return ""
}

func denied(format string, args ...any) clearance {
	return clearance{obstacle: fmt.Sprintf(format, args...)}
}

// restartClearance allows stopping a node that keeps its data, and replaceClearance allows taking the data from it.
type (
	restartClearance struct{ clearance }
	replaceClearance struct{ clearance }
)

// othersHaveQuorum reports whether the voters other than m that match are a majority of all voters.
func (f Facts) othersHaveQuorum(m Member, matches func(Member) bool) bool {
	matching := 0
	for _, other := range f.Members {
		if other.Voter && other.ID != m.ID && matches(other) {
			matching++
		}
	}
	return 2*matching > f.voters()
}

func (f Facts) voters() (n int) {
	for _, m := range f.Members {
		if m.Voter {
			n++
		}
	}
	return n
}

func (f Facts) disrupts(fix, action string, m Member) bool {
	check := f.grant(action, m).liveCheck
	namesNode := strings.Contains(fix, " "+f.commands().nodeName(m)) // on pods, the check names only the others
	return check != "" && strings.Contains(fix, check) && namesNode
}

// mayRestart checks that m would come back, and that the cluster serves meanwhile.
func (f Facts) mayRestart(m Member) restartClearance {
	if problem := f.startProblem(m); problem != "" {
		return restartClearance{denied("node %s may not come back: %s", m.ID, problem)}
	}
	if m.Local != nil && m.Local.Volatile {
		return restartClearance{denied("node %s has its data in memory", m.ID)}
	}
	if f.othersHaveQuorum(m, f.isDependable) {
		return restartClearance{f.grant(restartAction, m)}
	}

	// With one or two voters, every restart is an outage. It is a short one only if nothing else is wrong or untested.
	isOtherUnready := slices.ContainsFunc(f.Members, func(other Member) bool { return other.ID != m.ID && !f.isDependable(other) })
	switch {
	case f.voters() >= 3, isOtherUnready:
		return restartClearance{denied("too few nodes other than %s are ready and would start again", m.ID)}
	case m.Local != nil && len(m.Local.ConfigChanges) > 0:
		return restartClearance{denied("the cluster stays down if node %s does not start with its changed configuration", m.ID)}
	}
	return restartClearance{f.grant(restartAction, m)}
}

// isDependable reports whether m serves, and would do so again after a restart.
func (f Facts) isDependable(m Member) bool { return m.isReady() && f.startProblem(m) == "" }

// mayRestartEach checks a restart of all members, one at a time.
func (f Facts) mayRestartEach() restartClearance {
	for _, m := range f.Members {
		if c := f.mayRestart(m); !c.isGranted {
			return c
		}
	}

	ok := clearance{isGranted: true}
	if len(f.Members) > 1 { // the earlier steps of such a fix change the report, so recheck would fail
		ok.liveCheck = f.checkReady(func(Member) bool { return true })
	}
	return restartClearance{ok}
}

// mayRemount needs the other nodes to serve. Otherwise this volume may have the only copy of a write, and may not mount again.
func (f Facts) mayRemount(m Member) restartClearance {
	if isOtherActive := f.active().Active && !m.Active; !isOtherActive {
		return restartClearance{denied("the volume may have the only copy of a write, unless you have copied its data")}
	}
	return restartClearance{f.grant(restartAction, m)}
}

// startProblem says why a running member may fail to start or to unseal, or is "".
func (f Facts) startProblem(m Member) string {
	l := m.Local
	switch {
	case m.hasStorageFault():
		return m.Fault.Kind.Problem()
	case l == nil:
		return ""
	case l.DataMissing:
		return "its data was deleted or unmounted"
	case l.Files.Damage != "", l.Files.Forbidden != "":
		return "it cannot read all of its files"
	case l.ConfigInvalid, l.TLSError != "", slices.ContainsFunc(l.Pod, PodObject.isBroken):
		return "its configuration no longer loads"
	}

	isRemovingSeal := slices.ContainsFunc(l.Seals, func(s Seal) bool { return s.OwnCluster }) // that needs a restart, while another node serves the seal
	if f.isStranded(m) && !f.Keys.SharesUnseal && !isRemovingSeal {
		return "none of its seals works"
	}
	return ""
}

// mayReplace checks that the other voters have the data, and can write without m.
func (f Facts) mayReplace(m Member) replaceClearance {
	isSound := func(other Member) bool { return other.hasSoundData() && f.isDependable(other) }
	switch {
	case m.Voter && f.voters() == 1:
		return replaceClearance{denied("it is the only voter")}
	case m.Voter && f.voters() == 2:
		return replaceClearance{denied("the cluster has only two voters. Add a third, or recover the quorum with the healthy node")}
	case !f.othersHaveQuorum(m, isSound):
		return replaceClearance{denied("too few other voters are healthy and have verified their data")}
	case m.Local != nil && m.hasFullDisk():
		return replaceClearance{denied("its disk has no room for a second copy of the data")}
	}
	return replaceClearance{f.grant(replaceAction, m)}
}

// mayReplaceUnsaved is mayReplace for a member whose data the owner has not downloaded.
func (f Facts) mayReplaceUnsaved(m Member) replaceClearance {
	hasSavedData := m.savedData() != nil || m.Data.Saved
	switch {
	case hasSavedData, slices.ContainsFunc(f.Members, Member.hasMismatch):
		return replaceClearance{denied("it may have the only copy of a write")}
	case slices.ContainsFunc(f.Members, func(other Member) bool { return other.Skew >= MaxSkew }):
		return replaceClearance{denied("a wrong clock can look like damage. Correct the clocks first, and run the doctor again")}
	}
	return f.mayReplace(m)
}

// hasSoundData reports whether the member can write, and has verified files with the majority's data.
func (m Member) hasSoundData() bool {
	if m.Local == nil {
		return false
	}

	files := m.Local.Files
	isVerified := files.Damage == "" && files.Unverified == "" && files.Forbidden == ""
	isDisputed := m.Data.Differs || m.Data.Unreadable || m.isForked()
	return isVerified && !isDisputed && m.isReady() && m.Autopilot == OK
}
