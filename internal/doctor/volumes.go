package doctor

import "github.com/strongroom/strongroom/internal/health"

const volumeRunbook = "docs/operations/nodes.md#a-volume-is-stalled-or-read-only"

// remount cures a volume that takes no writes. No quorum needs that node meanwhile. A pod without a claim is not deleted,
// because its data would go with it.
func (c commands) remount(m Member) string {
	intro := "# Delete no data, and do not recover the quorum. See " + volumeRunbook + "\n"
	if m.Fault.HasKind(health.DiskStalled) {
		intro += "# The node continues by itself if its storage comes back. Otherwise:\n"
	}

	return intro + c.forPlatform(m,
		"kubectl get pvc -n {ns} data-{node} &&\n"+
			"kubectl delete pod -n {ns} {node}  # mounts the volume again, unlike a restart of the container; then unseal the pod",
		"ssh -n {node} sudo dmesg --level=crit,err,warn  # then stop the server, repair the volume, and mount it again")
}
