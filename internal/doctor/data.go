package doctor

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/observe/health"
)

const (
	dataRunbook = "docs/operations/data-mismatch.md"
	keepArchive = "# Keep the archive: it may have the only copy of a write. See " + dataRunbook + "\n"

	adviseForked = "# Delete nothing. Run all other voters with their data and this release, so that the majority can decide: " + dataRunbook + "\n" +
		rerun
)

// checkData reports the members whose data differs, or cannot be read. One that was not compared has no finding,
// because that is normal after a start and during an upgrade. describeComparison names it instead.
func (f Facts) checkData(c *Check) {
	cmd := f.commands()
	active := f.active()
	hasMismatch := slices.ContainsFunc(f.Members, Member.hasMismatch)

	for _, m := range f.Members {
		switch {
		case m.isForked():
			c.add(Critical, "data_mismatch", adviseForked,
				"Node %s last showed a different history than the active node, so either may have wrong data, and no backup is pruned", m.ID)
		case m.Data.Diverged:
			c.add(Critical, "data_mismatch", f.adviseDiverged(m),
				"Node %s holds different data than the majority, so it only forwards requests, and no backup is pruned", m.ID)
		case m.Data.Differs && f.majorityAgrees():
			c.add(Critical, "data_mismatch", f.adviseDiffers(active, m),
				"Node %s differed from the majority at its last comparison, so it may serve wrong data, and no backup is pruned", m.ID)
		case m.Data.Differs:
			c.add(Critical, "data_mismatch", f.adviseDiffers(active, m),
				"Node %s holds different data than node %s, so either may serve wrong data, and no backup is pruned", m.ID, active.ID)
		case m.Data.Unconfirmed:
			c.add(Critical, "data_mismatch", f.adviseDiffers(m),
				"No majority has confirmed the data of node %s since a mismatch, "+
					"so it sends no snapshot to new nodes, and no backup is pruned",
				m.ID)
		case m.Data.Unreadable:
			c.add(Unknown, "data_not_compared", cmd.logs(m), "Node %s could not read its data to compare it with the other nodes'", m.ID)
		case m.savedData() != nil && !hasMismatch:
			c.add(Critical, "data_copy_saved", cmd.adviseSaved(m),
				"Node %s saved its data after a mismatch or a revert of volumes. That copy may have writes and revocations "+
					"that the cluster lacks, so no backup is pruned until you delete it",
				m.ID)
		case m.Data.Saved && m.Local == nil:
			c.add(Critical, "data_copy_saved", "# Keep this node's volume. Start or repair the node, and then see "+dataRunbook+"\n"+rerun,
				"Node %s last had data that the cluster may lack, so no backup is pruned", m.ID)
		}
	}
}

// majorityAgrees reports whether most voters have the active node's data.
func (f Facts) majorityAgrees() bool {
	agreeing := 0
	for _, m := range f.Members {
		if m.Voter && (m.Active || m.Data.Equal) {
			agreeing++
		}
	}
	return 2*agreeing > f.voters()
}

// adviseDiffers saves what it can, and brings one more member into the comparison. It restarts no node while another is down.
func (f Facts) adviseDiffers(differing ...Member) string {
	cmd := f.commands()
	fix := "# Delete nothing before you have read " + dataRunbook + "\n" + cmd.downloadCopies(differing...)

	down := slices.IndexFunc(f.Members, func(other Member) bool { return !other.Responds })
	pending := slices.IndexFunc(f.Members, func(other Member) bool {
		isCompared := other.Active || other.Data.Equal || other.Data.Differs
		return other.Voter && !isCompared
	})

	switch {
	case down >= 0:
		fix += cmd.logs(f.Members[down]) + "  # then start that node with its data, so that it is compared\n"
	case pending >= 0:
		fix += cmd.logs(f.Members[pending]) + "  # not compared yet: wait, unless it needs a snapshot or cannot read its data\n"
	case !f.majorityAgrees():
		fix += "# No majority can decide: choose the node to keep, as that page describes.\n"
	}
	return fix + rerun
}

// adviseSaved only downloads. Deleting the copies resumes the pruning of backups, so the owner must decide on that.
func (c commands) adviseSaved(m Member) string {
	return keepArchive + c.download(m) + "\n" + c.offerDeletingCopies(m)
}

// adviseDiverged replaces the node only after the download has succeeded.
func (f Facts) adviseDiverged(m Member) string {
	cmd := f.commands()
	saved := m.savedData()
	if saved == nil || !saved.IsCurrent {
		return cmd.logs(m) + "  # it has not saved its data yet; then run the doctor again"
	}

	download := keepArchive + cmd.download(m)
	ok := f.mayReplace(m)
	if !ok.isGranted {
		return download + "\n" + keepData(ok) + "\n" + rerun + "  # once that has changed"
	}
	return download + " &&\n" + cmd.replace(ok, m, saved.Dir, f.Now)
}

// describeComparison says whose data was compared, if checkData has no finding.
func (f Facts) describeComparison() string {
	var missing []string
	for _, m := range f.Members {
		if !m.Active && !m.Data.Equal {
			missing = append(missing, m.ID)
		}
	}

	if len(missing) > 0 {
		return fmt.Sprintf("The data of %s has not been compared yet.", strings.Join(missing, ", "))
	}
	return "Their data was equal at the last comparison."
}

func (m Member) hasMismatch() bool {
	return m.Data.Diverged || m.Data.Differs || m.Data.Unconfirmed || m.isForked()
}

func (m Member) isForked() bool { return m.Data.Forked || m.Fault.HasKind(health.DataForked) }

func (m Member) savedData() *SavedData {
	if m.Local == nil {
		return nil
	}
	return m.Local.SavedData
}

// downloadCopies returns a line for each member that has saved its data, which downloads its copies.
func (c commands) downloadCopies(members ...Member) (lines string) {
	for _, m := range members {
		if m.savedData() != nil {
			lines += c.download(m) + "\n"
		}
	}
	return lines
}

// remoteWord makes s one argument of a command on a node. ssh passes it through a second shell.
func (c commands) remoteWord(s string) string {
	if c.namespace != "" {
		return quote(s)
	}
	return quote(quote(s))
}

// remote starts a command on a node. It uses no terminal, which would corrupt an archive.
func (c commands) remote(m Member) string {
	return c.forPlatform(m, "kubectl exec -n {ns} {node} -- ", "ssh -n {node} sudo ")
}

// download names the archive only once it is whole. The archive has the node's private key.
func (c commands) download(m Member) string {
	saved := m.savedData()
	var tar strings.Builder
	tar.WriteString("tar -cf - -C " + c.remoteWord(saved.Dir) + " " + c.remoteWord(saved.Identity))
	for _, state := range saved.States {
		tar.WriteString(" " + c.remoteWord(state))
	}

	name := m.ID + "-" + path.Base(saved.States[len(saved.States)-1]) + ".tar" // replaces no archive of another mismatch
	final, partial := quote(name), quote(name+".part")
	return fmt.Sprintf("(umask 077; %s > %s && mv -f %s %s)", c.remote(m)+tar.String(), partial, partial, final)
}
