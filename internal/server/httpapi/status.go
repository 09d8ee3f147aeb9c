package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

func (h *Handler) serveSealStatus(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}

	if h.rootLocked(r.Context()) {
		h.writeSealStatus(w, rootLockedWarning)
		return
	}
	h.writeSealStatus(w)
}

const rootLockedWarning = `The root namespace is locked, so requests fail. Run "vault namespace unlock" with a root token, or with -unlock-key.`

func (h *Handler) rootLocked(ctx context.Context) bool {
	session := cmp.Or(h.node.Session(), h.node.Reader())
	return session != nil && session.RootLocked(ctx)
}

func (h *Handler) writeSealStatus(w http.ResponseWriter, warnings ...string) {
	st := h.node.State()
	out := sys.SealStatus{Type: st.SealType, Initialized: st.Initialized, Sealed: st.Sealed, T: st.Threshold, N: st.Shares, Progress: st.Progress,
		Nonce: st.Nonce, Version: sys.APIVersion, Strongroom: st.Version, BuildDate: st.BuildDate, Migration: st.Migration, RecoverySeal: st.Recovery,
		StorageType: st.StorageType, Trial: st.Trial, Removed: h.node.Membership.Departure.Removed()}
	if st.Notice != nil {
		out.VaultData, out.Warnings = st.Notice.State, []string{st.Notice.Text}
	} else if !st.Initialized && h.node.Joiner.PeerHasData() && h.node.Restorer.Status() == nil {
		out.Warnings = []string{"Do not initialize this node: " + h.node.Joiner.NextStep() + "."}
	}
	out.Warnings = append(out.Warnings, warnings...)
	if text := h.node.Membership.Addresses.Warning(); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	if text := h.node.FaultWarning(); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	addRestoreStatus(&out, h.node.Restorer.Status())
	if text := h.node.Restorer.SettingsWarning(); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	addSealHealth(&out, h.node.Unsealer.Report())
	if st.Recovery {
		out.RecoverySealType = seal.Shamir
	}
	if !st.Sealed {
		out.ClusterName, out.ClusterID = st.ClusterName, st.ClusterID
	}
	writeJSON(w, http.StatusOK, out)
}

// serveHealth answers with the code that the state has, or that the query gives it
// (https://developer.hashicorp.com/vault/api-docs/system/health). A standby here
// serves reads as Enterprise's performance standby does, and is called a standby all
// the same, as in Vault's community edition: perfstandbyok counts like standbyok.
func (h *Handler) serveHealth(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}
	st, q := h.node.State(), r.URL.Query()
	truthy := func(name string) bool { v := q.Get(name); return q.Has(name) && v != "false" && v != "0" }
	code, err := http.StatusOK, error(nil)
	pick := func(param string, normal int) {
		code = normal
		if v := q.Get(param); v != "" {
			if code, err = strconv.Atoi(v); err == nil && (code < 200 || code > 599) {
				err = strconv.ErrRange
			}
		}
	}
	removed, healthy := h.node.Membership.Departure.Removed(), true
	if !st.Active {
		_, healthy = h.node.Member().Leader()
	}
	locked := h.rootLocked(r.Context())
	switch standby := !st.Active; {
	case removed:
		pick("removedcode", 530)
	case !st.Initialized:
		pick("uninitcode", http.StatusNotImplemented)
	case st.Sealed, locked: // a probe that lets a sealed node wait for its keys also lets this one wait
		pick("sealedcode", http.StatusServiceUnavailable)
	case standby && !healthy:
		pick("haunhealthycode", 474)
	case standby && !truthy("standbyok") && !truthy("perfstandbyok"):
		pick("standbycode", http.StatusTooManyRequests)
	default:
		pick("activecode", http.StatusOK)
	}
	for _, other := range []string{"drsecondarycode", "performancestandbycode"} { // no node is ever in these states; their numbers are checked all the same
		if err == nil && q.Has(other) {
			normal := code
			pick(other, normal)
			code = normal
		}
	}
	if err != nil {
		writeErrors(w, http.StatusBadRequest, "a status code in the query must be a number from 200 to 599")
		return
	}
	if r.Method == http.MethodHead {
		w.WriteHeader(code)
		return
	}
	out := sys.Health{Initialized: st.Initialized, Sealed: st.Sealed, Standby: !st.Active, Time: time.Now().Unix(), Version: sys.APIVersion, Strongroom: st.Version,
		PerformanceMode: "disabled", DRMode: "disabled", Trial: st.Trial}
	if !st.Sealed {
		out.ClusterName, out.ClusterID = st.ClusterName, st.ClusterID
	}
	if removed || st.Initialized && st.HA {
		out.Removed = &removed
	}
	if st.Initialized && !st.Sealed && !st.Active {
		out.Connected = &healthy
	}
	if text := h.node.FaultWarning(); text != "" { // the code stays, or probes would cut off the reads that still work
		out.Warnings = append(out.Warnings, text)
	}
	if locked {
		out.Warnings = append(out.Warnings, rootLockedWarning)
	}
	writeJSON(w, code, out)
}

func (h *Handler) serveLeader(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}
	st := h.node.State()
	out := sys.Leader{HA: st.HA, Self: st.Active, CommittedIndex: st.CommittedIndex, AppliedIndex: st.AppliedIndex}
	if l, ok := h.node.Member().Leader(); ok && !st.Sealed {
		out.APIAddr = l.APIAddr
		if l.ClusterAddr != "" {
			out.ClusterAddr = "https://" + l.ClusterAddr
		}
		if l.Self && !l.Since.IsZero() {
			out.ActiveTime = l.Since.Format(time.RFC3339Nano)
		}
	}
	writeJSON(w, http.StatusOK, out)
}
