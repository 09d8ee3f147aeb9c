package handover

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// A release is the plan for one resource, and then its result.
type release struct {
	resource *unstructured.Unstructured
	kind     schema.GroupResource
	verdict
}

func (r *release) name() string { return describe(r.resource) }

// targetField is the field of the spec that describes the target.
func (r *release) targetField() string {
	if r.kind == vaultSecrets {
		return "target"
	}
	return "destination"
}

func (r *release) target() map[string]any {
	target, _, _ := unstructured.NestedMap(r.resource.Object, "spec", r.targetField())
	return target
}

func (r *release) targetName() string { return field(r.target(), "name") }

func (r *release) targetKind() schema.GroupResource {
	if field(r.target(), "kind") == "ConfigMap" {
		return configMaps
	}
	return secrets
}

func (r *release) retains() bool {
	return field(r.target(), "deletionPolicy") == string(v1beta1.DeletionRetain)
}

type releaseRun struct {
	Options
	cluster *Cluster
}

// Release removes the resources that sync Secrets, and leaves the Secrets without an owner. It needs no server, and no running operator.
func Release(ctx context.Context, cluster *Cluster, options Options) error {
	run := &releaseRun{Options: options, cluster: cluster}
	all, err := run.plan(ctx)
	if err != nil {
		return err
	}
	run.printPlan(all)

	if leaving := having(all, proceed); run.Apply && len(leaving) > 0 {
		meter := &progress{out: run.Progress, total: len(leaving)}
		err := forEach(ctx, leaving, func(r *release) {
			err := run.release(ctx, r)
			if err != nil {
				r.verdict = verdict{outcome: stopped, reason: err.Error()}
			}
			meter.finish(r.name(), "released", err)
		})
		if err != nil {
			return err
		}
		run.printResult(all, leaving)
	}
	return exitError(all, options)
}

func (run *releaseRun) plan(ctx context.Context) ([]*release, error) {
	var all []*release
	for _, name := range []string{"vaultsecrets", "vaultstaticsecrets", "vaultdynamicsecrets", "vaultpkisecrets"} {
		kind := schema.GroupResource{Group: v1beta1.Group, Resource: name}
		err := run.cluster.list(ctx, kind, run.Namespace, func(resource *unstructured.Unstructured) error {
			r := &release{resource: resource, kind: kind}
			if len(run.Names) == 0 || slices.ContainsFunc(run.Names, r.isCalled) {
				r.verdict = r.judge(len(run.Names) > 0)
				all = append(all, r)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	for _, name := range run.Names {
		if !slices.ContainsFunc(all, func(r *release) bool { return r.isCalled(name) }) {
			return nil, fmt.Errorf("in namespace %s, the operator has no resource or Secret named %q", run.Namespace, name)
		}
	}
	return all, nil
}

func (r *release) isCalled(name string) bool {
	return name == r.resource.GetName() || name == r.targetName()
}

func (r *release) judge(isNamed bool) verdict {
	switch kind := r.resource.GetKind(); {
	case kind == "VaultDynamicSecret", kind == "VaultPKISecret":
		return because(skipped, "its credentials would expire without the operator")
	case strings.HasPrefix(r.resource.GetName(), checkPrefix):
		return because(skipped, "an interrupted adopt left it, and you can delete it")
	case r.resource.GetDeletionTimestamp() != nil && !r.retains(): // with Retain, it may be from an interrupted run
		return because(skipped, "it is being deleted")
	}

	// Self-heal would create the resource again, which would take the Secret back, and the commit that removes it would delete both.
	tracker := trackerOf(r.resource)
	if tracker != "" && r.target()["overwrite"] == true && !r.retains() {
		return because(stopped, "%s would restore it: first set %s.deletionPolicy to Retain in Git", tracker, r.targetField())
	}

	if roles, _, _ := unstructured.NestedMap(r.resource.Object, "status", "staticRoles"); len(roles) > 0 && !isNamed {
		return because(doubtful, "the server rotates its password, and the Secret would keep the old one")
	}
	return verdict{}
}

// release frees the targets before it deletes the resource, so an interrupted run leaves the resource for the next one.
func (run *releaseRun) release(ctx context.Context, r *release) error {
	namespace := r.resource.GetNamespace()
	before, err := run.target(ctx, r, namespace)
	if err != nil {
		return err
	}

	if err := run.retain(ctx, r); err != nil {
		return err
	}

	copies, _, _ := unstructured.NestedStringSlice(r.resource.Object, "status", "copies")
	for _, each := range append(copies, namespace) {
		if err := retryConflicts(func() error { return run.disown(ctx, r, each) }); err != nil {
			return err
		}
	}

	if err := run.remove(ctx, r); err != nil {
		return err
	}

	after, err := run.target(ctx, r, namespace)
	if err != nil {
		return err
	}
	if before != nil && !isSameTarget(before, after) {
		return fmt.Errorf("it is removed, but %s changed during the run: check it", describe(before))
	}
	return nil
}

// target returns a resource's target in a namespace, or nil.
func (run *releaseRun) target(ctx context.Context, r *release, namespace string) (*unstructured.Unstructured, error) {
	target, err := run.cluster.in(r.targetKind(), namespace).Get(ctx, r.targetName(), metav1.GetOptions{})
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	return target, nil
}

func isSameTarget(before, after *unstructured.Unstructured) bool {
	if after == nil || before.GetUID() != after.GetUID() {
		return false
	}
	isSame := func(field string) bool { return reflect.DeepEqual(before.Object[field], after.Object[field]) }
	return isSame("data") && isSame("binaryData")
}

// retain keeps the operator from owning, deleting or taking back the targets. It waits until no sync of the earlier spec is in flight.
func (run *releaseRun) retain(ctx context.Context, r *release) error {
	patch := fmt.Appendf(nil, `{"spec": {%q: {"deletionPolicy": %q, "overwrite": null}}}`, r.targetField(), v1beta1.DeletionRetain)
	resources := run.cluster.in(r.kind, r.resource.GetNamespace())
	patched, err := resources.Patch(ctx, r.resource.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: resourceManager})
	if err != nil {
		return fmt.Errorf("set deletionPolicy: %w", err)
	}
	r.resource = patched

	_, err = run.cluster.awaitStatus(ctx, r.kind, r.resource, run.Timeout, syncStatus.isKnown)
	if errors.Is(err, errNoResponse) {
		return nil // it may have been uninstalled
	}
	return err
}

// disown removes the resource's marks from a target, if it has any.
func (run *releaseRun) disown(ctx context.Context, r *release, namespace string) error {
	target, err := run.target(ctx, r, namespace)
	if err != nil || target == nil {
		return err
	}

	isResource := func(owner metav1.OwnerReference) bool { return owner.UID == r.resource.GetUID() }
	isSource := target.GetAnnotations()[v1beta1.SourceAnnotation] == r.resource.GetKind()+"/"+fullName(r.resource)
	if !isSource && !slices.ContainsFunc(target.GetOwnerReferences(), isResource) {
		return nil
	}

	patch := metadataPatch{
		Owners:      new(slices.DeleteFunc(target.GetOwnerReferences(), isResource)),
		Labels:      map[string]*string{v1beta1.OwnerLabel: nil},
		Annotations: releaseGuards(target),
	}
	patch.Annotations[v1beta1.SourceAnnotation] = nil
	patch.Annotations[v1beta1.MACKeyAnnotation] = nil
	if target.GetLabels()[managedByLabel] == operatorManager {
		patch.Labels[managedByLabel] = nil
	}

	_, err = run.cluster.patchMetadata(ctx, r.targetKind(), target, guardManager, patch)
	return err
}

// remove deletes the resource, and waits until it is gone. Orphaning protects whatever else still names it as its owner.
func (run *releaseRun) remove(ctx context.Context, r *release) error {
	resources, name := run.cluster.in(r.kind, r.resource.GetNamespace()), r.resource.GetName()
	options := metav1.DeleteOptions{
		PropagationPolicy: new(metav1.DeletePropagationOrphan),
		Preconditions:     &metav1.Preconditions{UID: new(r.resource.GetUID())},
	}
	if err := ignoreNotFound(resources.Delete(ctx, name, options)); err != nil {
		return fmt.Errorf("delete it: %w", err)
	}

	isGone, err := poll(ctx, run.Timeout, func() (bool, error) {
		current, err := resources.Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return apierrors.IsNotFound(err), ignoreNotFound(err)
		}
		if current.GetUID() != r.resource.GetUID() {
			return true, nil // self-heal has created another
		}
		return false, run.dropFinalizers(ctx, r.kind, current)
	})
	if err == nil && !isGone {
		return errors.New("its Secret is free, but a finalizer delays the resource's deletion")
	}
	return err
}

// dropFinalizers removes the operator's finalizers. They have nothing to do for a retained target, and the operator may be gone.
func (run *releaseRun) dropFinalizers(ctx context.Context, kind schema.GroupResource, resource *unstructured.Unstructured) error {
	isOperators := func(name string) bool { return strings.HasSuffix(name, v1beta1.Group+"/finalizer") }
	if !slices.ContainsFunc(resource.GetFinalizers(), isOperators) {
		return nil
	}

	patch := metadataPatch{Finalizers: new(slices.DeleteFunc(resource.GetFinalizers(), isOperators))}
	_, err := run.cluster.patchMetadata(ctx, kind, resource, resourceManager, patch)
	if apierrors.IsConflict(err) {
		return nil // the next poll tries again
	}
	return ignoreNotFound(err)
}
