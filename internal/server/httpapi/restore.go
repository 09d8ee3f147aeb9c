package httpapi

import (
	"net/http"

	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/request/sys"
)

// restoreSnapshot serves an uploaded snapshot. A member of a cluster requires a token. A node that was never
// initialized has no tokens, and accepts a snapshot wherever it accepts sys/init.
func (h *Handler) restoreSnapshot(x *exchange) {
	switch {
	case x.forwarded || h.node.Member() != nil:
		h.streamed(x, h.restoreOnLeader)
	case x.isRootPathInNamespace():
		h.respondError(x.w, x.id, errRootOnly)
	case h.config.NoSetup:
		h.respondError(x.w, x.id, errNoSetup)
	default:
		x.extendDeadlines()
		warnings, err := h.node.Restorer.Upload(x.ctx, x.r.Body)
		if err != nil {
			h.respondError(x.w, x.id, err)
			return
		}
		writeJSON(x.w, http.StatusOK, sys.Restored{RequestID: x.id, Warnings: warnings})
	}
}

// addRestoreStatus adds status, which may be nil, to a response of sys/seal-status.
func addRestoreStatus(out *sys.SealStatus, status *restore.Status) {
	if status == nil {
		return
	}

	out.Warnings = append(out.Warnings, status.Text)
	out.Restore = &sys.RestoreStatus{State: status.State}
	if s := status.Snapshot; s != nil {
		out.Restore.Snapshot = &sys.RestoredSnapshot{
			ID:          s.ID,
			Created:     s.Created,
			ClusterID:   s.ClusterID,
			ClusterName: s.ClusterName,
			Source:      s.Source,
		}
	}
}
