package doctor

import "github.com/strongroom/strongroom/internal/observe/health"

const volumeRunbook = "docs/operations/nodes.md#a-volume-is-stalled-or-read-only"

// remount cures a volume that takes no writes. No quorum needs that node meanwhile. A pod without a claim is not deleted,
// because its data would go with it. Nor is one whose stall may pass, because the new pod may need key shares.
func (c commands) remount(ok restartClearance, m Member) string {
	const intro = "# Keep the volume, and do not recover the quorum. See " + volumeRunbook + "\n"
	const mounts = "  # mounts the volume again, unlike a restart of the container"
	const dmesg = "ssh -n {node} sudo dmesg --level=crit,err,warn"

	if m.Fault.HasKind(health.DiskStalled) {
		const resumes = "  # then repair the storage, and the node continues by itself"
		mayPass := restartClearance{denied("the stall may pass")}
		return intro + c.forPlatform(m, "kubectl describe pvc -n {ns} data-{node}"+resumes+"\n"+c.restart(mayPass, m)+mounts, dmesg+resumes)
	}

	pod := "kubectl get pvc -n {ns} data-{node}"
	machine := dmesg + "  # then stop the server, repair the volume, and mount it again"
	if ok.isGranted {
		pod += " &&"
	} else {
		machine = "# First copy the data directory to another disk, while it is readable\n" + machine
	}
	return intro + c.forPlatform(m, pod+"\n"+c.restart(ok, m)+mounts, machine)
}
