package vaultconfig

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// handoverTimeout is how long a deleted resource waits for an adopter that neither writes nor withdraws its claim.
const handoverTimeout = 10 * time.Minute

var errHandoverPending = errors.New("the adopter has not written the path yet")

func isDeleted(object resource) bool { return !object.GetDeletionTimestamp().IsZero() }

func hasWritten(object resource) bool {
	_, status := object.Managed()
	return status.Claim != nil && status.Claim.Owned && status.Applied != nil
}

// handOver reports whether another resource adopts the path of a deleted one.
//
// A tenant must not keep an access rule alive just by claiming it. Capabilities do not show whether a policy allows the values, so an
// adopter in another Kubernetes namespace must first write the rule. handOver fails until the adopter writes, withdraws its claim (see
// handleProblem), or exceeds handoverTimeout. Any other path may hold data, so it is kept for any adopter.
func (s *syncRun) handOver(ctx context.Context) (adopted bool, err error) {
	rivals, err := s.otherClaimants(ctx, s.object)
	if err != nil {
		return false, err
	}

	adopters := slices.DeleteFunc(rivals, func(other claimant) bool {
		spec, status := other.Managed()
		wantsPath := spec.Adopt || status.Claim.Owned
		adopts := other.verified && !isDeleted(other) && wantsPath
		return !adopts
	})

	for _, other := range adopters {
		if other.GetNamespace() == s.object.GetNamespace() || hasWritten(other) {
			s.recordEvent(corev1.EventTypeNormal, "Retained", "%s stays on the server, because %s adopts that path",
				s.status.Claim.Path, other)
			return true, nil
		}
	}
	if len(adopters) == 0 {
		return false, nil
	}
	if !s.status.Claim.AccessRule {
		s.recordEvent(corev1.EventTypeWarning, "Retained",
			"%s stays on the server, because %s adopts that path. If it should not, delete the path manually",
			s.status.Claim.Path, adopters[0])
		return true, nil
	}

	// The deletion timestamp would include the operator's downtime.
	waitingSince, _ := s.handovers.LoadOrStore(s.object.GetUID(), time.Now())
	if time.Since(waitingSince.(time.Time)) > handoverTimeout {
		return false, nil
	}

	problem := condition.Problemf(v1beta1.ReasonPathConflict,
		"%s is set to adopt the path, and has %s to write it: see the status of that resource", adopters[0], handoverTimeout)
	problem.Cause = errHandoverPending
	return false, problem
}

// acceptHandover returns rivals without the owners that wait in handOver for this resource. Only a login that could delete the path itself
// may prevent its deletion.
func (s *syncRun) acceptHandover(ctx context.Context, rivals []claimant) ([]claimant, error) {
	awaitsHandover := func(other claimant) bool {
		isOtherTenant := other.GetNamespace() != s.object.GetNamespace()
		isDeletingRule := isDeleted(other) && deletesPath(other) && claimOf(other).AccessRule
		return isOtherTenant && isDeletingRule && sameAddress(s.status.Claim.Address, claimOf(other).Address)
	}
	i := slices.IndexFunc(rivals, awaitsHandover)
	if i < 0 {
		return rivals, nil
	}
	if !s.spec.Adopt && !s.status.Claim.Owned {
		return rivals, nil
	}

	has, err := s.server.capabilities(ctx)
	if err != nil {
		return nil, err
	}
	if !has("delete") {
		return nil, condition.Problemf(v1beta1.ReasonPermissionDenied,
			`%s is deleting %s. To adopt the path instead, role %q needs the capability "delete" on it`,
			rivals[i], s.want.Path, s.server.login.Role)
	}
	return slices.DeleteFunc(rivals, awaitsHandover), nil
}
