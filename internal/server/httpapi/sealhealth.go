package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Everything in this file is served without a token. It must never use SealHealth.Err, which may name hosts and keys.

func (h *Handler) serveSealBackends(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
		return
	}

	report := h.node.Unsealer.Report()
	writeJSON(w, http.StatusOK, sys.SealBackendStatus{
		Healthy:        report.Healthy,
		UnhealthySince: timestamp(report.UnhealthySince),
		Backends:       sealBackends(report),
		FullyWrapped:   report.Pending == 0 && !h.node.State().Migration,
	})
}

func sealBackends(report unseal.Report) (out []sys.SealBackend) {
	for _, s := range report.Seals {
		out = append(out, sys.SealBackend{
			Name:           s.Name,
			Type:           s.Type,
			Configured:     s.Configured,
			Disabled:       s.Disabled,
			Enrolled:       s.Enrolled,
			Healthy:        s.Healthy,
			UnhealthySince: timestamp(s.UnhealthySince),
			LastCheck:      timestamp(s.LastCheck),
			Problem:        s.Problem,
			Pending:        s.Pending,
		})
	}
	return out
}

func timestamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// addSealHealth adds the seals to sys/seal-status, because a second request through a load balancer could
// reach another node. Advice goes into the warnings, which Vault's CLI prints too.
func addSealHealth(out *sys.SealStatus, report unseal.Report) {
	if out.VaultData != "" { // the numbers describe Vault's seal, and the notice says what to do
		return
	}

	if out.RecoverySeal {
		out.SharesUnseal = &report.SharesUnseal
	}
	if len(report.Seals) == 1 && report.Seals[0].Type == seal.Shamir {
		return
	}

	out.Seals = sealBackends(report)
	for _, s := range report.Seals {
		if s.Failed() {
			out.Warnings = append(out.Warnings,
				fmt.Sprintf("The seal %q is unhealthy on this node (%s). %s", s.Name, s.Problem, sealRemedy(s.Type, s.Problem)))
		}
	}
	if report.Pending > 0 {
		out.Warnings = append(out.Warnings, pendingAdvice(report))
	}

	if !report.Multi && !slices.ContainsFunc(report.Seals, unseal.SealState.Failed) {
		return // as in Vault, a single working seal causes no warning
	}

	awaitsAutoUnseal := out.Sealed && out.RecoverySeal && out.T > 0
	hasOtherNextStep := out.Progress != 0 || out.Migration || out.Removed || out.Restore != nil
	if awaitsAutoUnseal && !hasOtherNextStep {
		out.Warnings = append(out.Warnings, sealedAdvice(report, out.T, out.N))
	}
}

func sealRemedy(sealType, problem string) string {
	const seeLog = "See the node's log for the error message."
	if sealType == "tpm" && problem == "wrong key" {
		return "The node's TPM was cleared or replaced, or the node's data was moved. " +
			"Unseal the node with key shares or another seal. The node then stores a new key automatically. " + seeLog
	}

	switch problem {
	case unseal.ProblemNotConfigured:
		return "Add the seal's stanza to this node's configuration."
	case unseal.ProblemNoNodeKey:
		return "Unseal the node with key shares or another seal. The node then stores a key for this seal automatically."
	}

	remedies := map[string]string{
		"unreachable":  "Check the seal's address or device, and check that the seal's service is running.",
		"timeout":      "Check the load on the seal's service, and check the network path to that service.",
		"refused":      "Check the seal's credentials and permissions, its PKCS#11 PIN, or its TPM PCRs.",
		"key missing":  "Restore or enable the seal's key, or replace the seal.",
		"wrong key":    "Restore the seal's original key, or replace the seal.",
		"bad response": "Check that the seal's address or device is the right one.",
		"own cluster":  "The seal's address leads to this cluster itself. Run \"vault operator doctor\" before you stop a node.",
		"bad settings": "Correct the seal's stanza, or the files that the stanza names.",
	}
	return strings.TrimSpace(remedies[problem] + " " + seeLog)
}

func pendingAdvice(report unseal.Report) string {
	var changes []string
	for _, s := range report.Seals {
		if s.Pending != "" {
			verb := s.Pending
			if s.Pending == unseal.PendingChangeKey {
				verb = "change the key of"
			}
			changes = append(changes, fmt.Sprintf("%s %q", verb, s.Name))
		}
	}

	return fmt.Sprintf("This node's configuration has pending seal changes: %s. "+
		"They take effect when the key holders run \"vault operator seals apply\".", strings.Join(changes, ", "))
}

// sealedAdvice says what a sealed node with an auto seal is waiting for.
func sealedAdvice(report unseal.Report, threshold, shares int) string {
	enter := fmt.Sprintf("enter %d of the %d recovery keys with \"vault operator unseal\"", threshold, shares)
	mayUnseal := slices.ContainsFunc(report.Seals, func(s unseal.SealState) bool {
		mayWork := s.Healthy || s.Problem == unseal.ProblemUnchecked
		return s.Enrolled && s.Type != seal.Shamir && mayWork
	})

	switch {
	case mayUnseal:
		return "This node normally unseals automatically. If it was sealed on purpose, restart it, or " + enter + "."
	case report.SharesUnseal:
		return "This node is waiting for a working seal, or for key shares. To unseal it now, " + enter + "."
	}
	return "This node is waiting for a working seal. The recovery keys cannot unseal the node by themselves."
}
