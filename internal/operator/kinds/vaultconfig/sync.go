package vaultconfig

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// lastSyncInterval is how often status.lastSyncTime is updated without a write.
const lastSyncInterval = 5 * time.Minute

// syncRun is one reconciliation of one resource.
type syncRun struct {
	*controller
	object resource
	stored resource // object as stored in the API server
	spec   *v1beta1.ManagedSpec
	status *v1beta1.ManagedStatus

	want    desiredState
	server  server
	secrets []string // values that no message may contain
}

// sync applies the resource to the server, and returns the message for the status Valid. It stores the claim before it writes, so that
// rivals can see it.
func (s *syncRun) sync(ctx context.Context) (message string, err error) {
	s.want, err = desiredBy(s.object)
	if err != nil {
		return "", err
	}

	login, err := s.Auths.Login(ctx, s.object.GetNamespace(), s.spec.VaultAuthRef, "")
	if err != nil {
		return "", err
	}

	err = s.Pool.Do(ctx, login, func(ctx context.Context, client *vaultclient.Client) error {
		claim, err := s.claimFor(ctx, login, s.want.Path)
		if err != nil {
			return err
		}

		s.server = server{client: client, login: login, namespace: claim.Namespace, path: claim.Path}
		if err := s.storeClaim(ctx, claim); err != nil {
			return err
		}

		message, err = s.compareAndApply(ctx)
		return err
	})
	return message, err
}

// handleProblem redacts a problem. It also withdraws a non-owner's claim, so that an invalid or refused resource cannot block a
// working one. Outside a dry run, a conflict keeps the claim. So does an adopter's outage or late secretData, because the old
// owner deletes a path that nobody claims.
func (s *syncRun) handleProblem(problem *condition.Problem) *condition.Problem {
	isConflict := condition.Is(problem, v1beta1.ReasonPathConflict, v1beta1.ReasonAlreadyExists)
	isDelayedAdoption := s.spec.Adopt && condition.Is(problem,
		v1beta1.ReasonServerUnreachable, v1beta1.ReasonServerSealed, v1beta1.ReasonThrottled, v1beta1.ReasonSourceNotFound)
	keepsClaim := isConflict || isDelayedAdoption
	if isDryRun(s.object) {
		keepsClaim = false
	}

	if claim := s.status.Claim; claim != nil && !claim.Owned && !keepsClaim {
		s.status.Claim = nil
	}
	return &condition.Problem{Reason: problem.Reason, Message: redact(problem.Message, s.secrets), Cause: problem.Cause}
}

// claimFor builds the claim for path on the login's server. It also completes a stored claim that lacks its namespace.
func (s *syncRun) claimFor(ctx context.Context, login vaultclient.Login, path string) (*v1beta1.PathClaim, error) {
	namespace, err := targetNamespace(s.spec, login)
	if err != nil {
		return nil, err
	}
	if lacksNamespace(s.object) {
		s.status.Claim.Namespace = namespace
	}

	health, err := s.Pool.Probe(ctx, login.Server)
	return &v1beta1.PathClaim{Address: login.Address, ClusterID: health.ClusterID, Namespace: namespace, Path: path}, err
}

// storeClaim publishes the claim in the status. Only a login that may write the path can claim it, so a tenant cannot block another
// tenant's path.
func (s *syncRun) storeClaim(ctx context.Context, claim *v1beta1.PathClaim) error {
	old := s.status.Claim
	sameTarget := old != nil && samePath(old, claim) && sameServer(old, claim)
	_, reachable := s.server.relativePath()
	if sameTarget && !old.Authorized && !reachable {
		// This claim was stored before claims were authorized, and the login cannot reach the namespace.
		s.status.Claim = nil
		s.status.Applied = nil
	}

	owned := sameTarget && old.Owned
	alreadyChecked := owned && old.Authorized && old.Address == claim.Address
	if !alreadyChecked {
		ownedAtAddress := owned && sameAddress(old.Address, claim.Address)
		if err := s.server.checkAccess(ctx, ownedAtAddress); err != nil {
			return err
		}
	}
	claim.Authorized = true

	switch {
	case sameTarget:
		claim.Owned = old.Owned
		claim.AccessRule = old.AccessRule
	case old != nil && old.Owned:
		if isDryRun(s.object) {
			return s.dryRunProblem("leave " + old.Path + " on " + old.Address + ", and switch to another server or Vault namespace")
		}
		s.recordEvent(corev1.EventTypeWarning, "ReleaseFailed",
			"%s is left on %s: the operator cannot delete it, because this resource now logs in to another server or Vault namespace",
			old.Path, old.Address)
		s.status.Applied = nil
	}

	s.status.Claim = claim
	if isDryRun(s.object) {
		return nil
	}
	return s.storeStatus(ctx)
}

func (s *syncRun) compareAndApply(ctx context.Context) (string, error) {
	if err := s.resolveAccessors(ctx); err != nil {
		return "", err
	}

	schema, err := s.server.schema(ctx)
	if err != nil {
		return "", err
	}
	object, err := serverconfig.NewObject(s.want.Spec, schema)
	if err != nil {
		return "", invalidSpec(err)
	}

	data, err := s.server.read(ctx)
	if err != nil {
		return "", err
	}
	state := object.State(data)
	exists := state != nil && !object.IsUnconfigured(state)

	rivals, err := s.otherClaimants(ctx, s.object)
	if err != nil {
		return "", err
	}
	rivals, err = s.acceptHandover(ctx, rivals)
	if err != nil {
		return "", err
	}

	mayWrite, conflict := resolveConflict(s.object, rivals, exists)
	switch {
	case !mayWrite:
		s.status.Claim.Owned = false
		s.status.Applied = nil
		return "", conflict
	case exists && !s.status.Claim.Owned && !s.spec.Adopt:
		return "", condition.Problemf(v1beta1.ReasonAlreadyExists,
			"%s already exists on the server, and this resource did not create it: "+
				"set spec.adopt: true to overwrite the path with the spec",
			s.want.Path)
	}

	if err := s.apply(ctx, schema, state, exists); err != nil {
		return "", err
	}

	if conflict != nil {
		return "", conflict
	}
	if len(rivals) > 0 {
		return fmt.Sprintf("%s matches the spec; %s also claims this path, but its claim is untrusted: "+
			"its Kubernetes namespace differs, and its login is not known to have access at this server address",
			s.want.Path, rivals[0]), nil
	}
	return s.want.Path + " matches the spec", nil
}

// apply writes the path if the spec, a Secret or the server's state has changed.
func (s *syncRun) apply(ctx context.Context, schema serverconfig.Schema, state serverconfig.Values, exists bool) error {
	versions, err := s.readSecrets(ctx, exists)
	if err != nil {
		return err
	}
	object, err := serverconfig.NewObject(s.want.Spec, schema) // now with the values from Secrets
	if err != nil {
		return invalidSpec(err)
	}

	applied := s.status.Applied
	baseline := baselineOf(applied)
	edited := applied == nil || applied.Generation != s.object.GetGeneration() || !maps.Equal(applied.SecretVersions, versions)
	forced := s.object.GetAnnotations()[v1beta1.SyncNowAnnotation] != s.status.LastSyncRequest

	var drift []string
	if !edited && state != nil {
		drift = object.Drift(state, *baseline)
		if len(drift) == 0 && !forced {
			s.markSynced(false)
			return nil
		}

		failedFingerprint, ok := s.failedRepairs.Load(client.ObjectKeyFromObject(s.object))
		repairFailedBefore := ok && failedFingerprint == fingerprint(object, state, drift)
		if repairFailedBefore && !forced {
			return s.driftProblem(drift)
		}
	}

	requests, err := object.Requests(state, object.Resets(state, baseline))
	if err != nil {
		return condition.Problemf(v1beta1.ReasonWriteRefused, "%v", err)
	}
	switch {
	case isDryRun(s.object) && exists:
		return s.dryRunProblem("overwrite " + s.want.Path)
	case isDryRun(s.object):
		return s.dryRunProblem("create " + s.want.Path)
	}

	adopted := exists && !s.status.Claim.Owned
	if err := s.write(ctx, object, requests); err != nil {
		return err
	}
	newBaseline := edited || state == nil
	if err := s.verify(ctx, object, versions, newBaseline); err != nil {
		return err
	}

	switch {
	case adopted:
		s.recordEvent(corev1.EventTypeNormal, "Adopted", "%s already existed on the server, and now matches the spec", s.want.Path)
	case applied != nil && state == nil:
		s.recordEvent(corev1.EventTypeWarning, "Repaired", "%s was deleted on the server, and has been recreated", s.want.Path)
	case len(drift) > 0:
		s.recordEvent(corev1.EventTypeWarning, "Repaired", "%s was changed on the server, so the operator restored %s",
			s.want.Path, strings.Join(drift, ", "))
	}
	if newBaseline {
		s.Hub.RetryRefused()
	}
	return nil
}

// write stores the ownership first: after a crash, the resource must recognize what it created.
func (s *syncRun) write(ctx context.Context, object *serverconfig.Object, requests []serverconfig.Request) error {
	claim := s.status.Claim
	wasOwned := claim.Owned
	claim.Owned = true
	claim.AccessRule = object.IsAccessRule()
	if err := s.storeStatus(ctx); err != nil {
		return err
	}

	for i, request := range requests {
		if err := s.server.write(ctx, request); err != nil {
			var refused *vaultclient.Refused
			if i == 0 && errors.As(err, &refused) {
				claim.Owned = wasOwned // nothing was written
			}
			return err
		}
	}
	return nil
}

// verify reads the path back, because a server may accept a value but store a different one.
func (s *syncRun) verify(ctx context.Context, object *serverconfig.Object, versions map[string]string, newBaseline bool) error {
	data, err := s.server.read(ctx)
	if err != nil {
		return err
	}
	state := object.State(data)
	if state == nil {
		return condition.Problemf(v1beta1.ReasonDrift,
			"the server accepted the write to %s, but reading that path returns nothing: check the path", s.want.Path)
	}

	if newBaseline {
		baseline := object.Baseline(state)
		s.status.Applied = &v1beta1.AppliedWrite{
			Generation:      s.object.GetGeneration(),
			SecretVersions:  versions,
			Fields:          baseline.Fields,
			WriteOnlyFields: baseline.WriteOnly,
			ServerFields:    baseline.ServerFields,
		}
	}

	if drift := object.Drift(state, *baselineOf(s.status.Applied)); len(drift) > 0 {
		s.failedRepairs.Store(client.ObjectKeyFromObject(s.object), fingerprint(object, state, drift))
		return s.driftProblem(drift)
	}

	s.failedRepairs.Delete(client.ObjectKeyFromObject(s.object))
	s.markSynced(true)
	return nil
}

func baselineOf(applied *v1beta1.AppliedWrite) *serverconfig.Baseline {
	if applied == nil {
		return nil
	}
	return &serverconfig.Baseline{Fields: applied.Fields, WriteOnly: applied.WriteOnlyFields, ServerFields: applied.ServerFields}
}

// fingerprint identifies a difference, so that a write that did not remove it is not repeated. It stays in memory.
func fingerprint(object *serverconfig.Object, state serverconfig.Values, fields []string) [sha256.Size]byte {
	differences := make(map[string][2]any, len(fields))
	for _, field := range fields {
		differences[field] = [2]any{object.Values[field], state[field]}
	}
	encoded, _ := json.Marshal(differences) // it came from JSON
	return sha256.Sum256(encoded)
}

func (s *syncRun) driftProblem(fields []string) error {
	return condition.Problemf(v1beta1.ReasonDrift, "the operator wrote to %s, but that write did not restore the value of %s: "+
		"copy the value from `vault read %s` into the spec, or correct the value on the server",
		s.want.Path, strings.Join(fields, ", "), s.want.Path)
}

func (s *syncRun) dryRunProblem(change string) error {
	return condition.Problemf(v1beta1.ReasonDryRun, "the operator would %s: remove the annotation %s to apply the change",
		change, v1beta1.DryRunAnnotation)
}

func (s *syncRun) markSynced(written bool) {
	last := s.status.LastSyncTime
	isStale := last == nil || time.Since(last.Time) >= lastSyncInterval
	if written || isStale {
		s.status.LastSyncTime = &metav1.Time{Time: time.Now()}
	}
}

// storeStatus writes the status in the middle of a run. It patches a copy, because the response may have a newer spec.
func (s *syncRun) storeStatus(ctx context.Context) error {
	if reflect.DeepEqual(s.stored, s.object) {
		return nil
	}

	if err := s.Client.Status().Patch(ctx, clone(s.object), client.MergeFrom(s.stored)); err != nil {
		return fmt.Errorf("store status: %w", err)
	}
	s.stored = clone(s.object)
	return nil
}

func (s *syncRun) recordEvent(eventType, reason, format string, args ...any) {
	s.Reporter.Events.Eventf(s.object, nil, eventType, reason, action, "%.1000s", fmt.Sprintf(format, args...))
}
