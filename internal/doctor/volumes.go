package doctor

import "github.com/strongroom/strongroom/internal/health"

const volumeRunbook = "docs/operations/nodes.md#a-volume-is-stalled-or-read-only"

// remount cures a volume that takes no writes. No quorum needs that node meanwhile. A pod without a claim is not deleted,
// because its data would go with it. Nor is one whose stall may pass, because the new pod may need key shares.
func (c commands) remount(m Member) string {
	const intro = "# Keep the volume, and do not recover the quorum. See " + volumeRunbook + "\n"
	const deletePod = "kubectl delete pod -n {ns} {node}  # mounts the volume again, unlike a restart of the container"

	pod := "kubectl get pvc -n {ns} data-{node} &&\n" + deletePod
	machine := "ssh -n {node} sudo dmesg --level=crit,err,warn  # then stop the server, repair the volume, and mount it again"
	if m.Fault.HasKind(health.DiskStalled) {
		const resumes = "  # then repair the storage, and the node continues by itself"
		pod = "kubectl describe pvc -n {ns} data-{node}" + resumes + "\n# If it does not: " + deletePod
		machine = "ssh -n {node} sudo dmesg --level=crit,err,warn" + resumes
	}
	return intro + c.forPlatform(m, pod, machine)
}
