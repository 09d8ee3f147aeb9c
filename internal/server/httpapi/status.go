package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

const otherDataWarning = "This node's data differs from another node's, so it may have the only copy of a write. " +
	`Keep its volume, and run "vault operator doctor".`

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

// clockWarning returns what st.Fault does not say about the clock.
func (h *Handler) clockWarning(st node.State) string {
	if st.Fault.HasKind(health.ClockWrong) {
		return ""
	}
	if fault := h.node.ClockFault(); fault != nil {
		return fault.Message
	}

	session := cmp.Or(h.node.Session(), h.node.Reader())
	if session == nil {
		return ""
	}
	jump := health.DescribeClockJump(session.ClockOffset(context.Background()), time.Now())
	if jump == "" {
		return ""
	}
	return fmt.Sprintf("%s If that time is wrong, run %q on every machine. Otherwise this warning ends within a day.", jump, health.ClockCommand)
}

func (h *Handler) writeSealStatus(w http.ResponseWriter, warnings ...string) {
	st := h.node.State()
	out := sys.SealStatus{Type: st.SealType, Initialized: st.Initialized, Sealed: st.Sealed, T: st.Threshold, N: st.Shares, Progress: st.Progress,
		Nonce: st.Nonce, Version: sys.APIVersion, Strongroom: st.Version, BuildDate: st.BuildDate, Migration: st.Migration, RecoverySeal: st.Recovery,
		StorageType: st.StorageType, Trial: st.Trial, Removed: h.node.Membership.Departure.Removed(), PublicAddress: h.config.PublicAddress}
	if st.Notice != nil {
		out.VaultData, out.Warnings = st.Notice.State, []string{st.Notice.Text}
	} else if !st.Initialized && h.node.Joiner.PeerHasData() && h.node.Restorer.Status() == nil {
		out.Warnings = []string{"Do not initialize this node: " + h.node.Joiner.NextStep() + "."}
	}
	out.Warnings = append(out.Warnings, warnings...)
	if text := h.node.Membership.Addresses.Warning(); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	if st.Fault != nil {
		out.Fault, out.Unavailable = new(st.Fault.Public()), st.Unavailable
		out.Warnings = append(out.Warnings, out.Fault.Message)
	}
	if text := h.clockWarning(st); text != "" {
		out.Warnings = append(out.Warnings, text)
	}
	if st.HasOtherData {
		out.Warnings = append(out.Warnings, otherDataWarning)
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

// healthState is a state of sys/health: the parameter that overrides its status code, and the default.
// See https://developer.hashicorp.com/vault/api-docs/system/health.
type healthState struct {
	parameter string
	code      int
}

// findHealthState calls a node that serves reads a standby, as Vault's community edition does. So perfstandbyok equals standbyok.
func findHealthState(st node.State, removed, locked bool, q url.Values) healthState {
	isSet := func(name string) bool { return q.Has(name) && q.Get(name) != "false" && q.Get(name) != "0" }

	switch {
	case removed:
		return healthState{"removedcode", 530}
	case !st.Initialized:
		return healthState{"uninitcode", http.StatusNotImplemented}
	case st.Sealed, locked, st.Unavailable: // a restart cures none of them, so a probe that spares a sealed node spares all
		return healthState{"sealedcode", http.StatusServiceUnavailable}
	case !st.HasLeader:
		return healthState{"haunhealthycode", 474}
	case !st.Active && !isSet("standbyok") && !isSet("perfstandbyok"):
		return healthState{"standbycode", http.StatusTooManyRequests}
	}
	return healthState{"activecode", http.StatusOK}
}

// statusCode returns false if the query has an invalid code. It also checks those of two states that no node is ever in.
func (s healthState) statusCode(q url.Values) (code int, ok bool) {
	code = s.code
	for _, parameter := range []string{s.parameter, "drsecondarycode", "performancestandbycode"} {
		if q.Get(parameter) == "" {
			continue
		}

		given, err := strconv.Atoi(q.Get(parameter))
		if err != nil || given < 200 || given > 599 {
			return 0, false
		}
		if parameter == s.parameter {
			code = given
		}
	}
	return code, true
}

func (h *Handler) serveHealth(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}

	st, q := h.node.State(), r.URL.Query()
	removed := h.node.Membership.Departure.Removed()
	locked := h.rootLocked(r.Context())
	code, ok := findHealthState(st, removed, locked, q).statusCode(q)
	if !ok {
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
		out.Connected = new(st.HasLeader)
	}
	if st.Fault != nil {
		out.Fault = new(st.Fault.Public())
		out.Warnings = append(out.Warnings, out.Fault.Message)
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
	if l, ok := h.node.Member().Leader(); ok && st.HasLeader && !st.Sealed {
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
