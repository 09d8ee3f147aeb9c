package restart

import (
	"cmp"
	"context"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/workload"
)

// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims,verbs=get

// candidate has the fields that all restartable kinds share. Only a Deployment has strategy.rollingUpdate.
type candidate struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Replicas *int32                    `json:"replicas"`
		Template corev1.PodTemplateSpec    `json:"template"`
		Strategy appsv1.DeploymentStrategy `json:"strategy"`
	} `json:"spec"`
}

// Find returns the workloads in a namespace that need a restart to read target, which has the form KIND/NAME. It omits those in listed,
// and those created after notAfter, unless that is zero. It goes on after an error, so the result is valid with one.
// Errors are Problems: RestartFailed.
func (w Workloads) Find(
	ctx context.Context, namespace, target string, listed []v1beta1.RolloutRestartTarget, notAfter time.Time,
) ([]v1beta1.RolloutRestartTarget, error) {
	var found []v1beta1.RolloutRestartTarget
	var firstErr error
	for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet", "argo.Rollout"} {
		candidates, err := w.list(ctx, kind, namespace)
		if err != nil {
			firstErr = cmp.Or[error](firstErr, condition.Problemf(v1beta1.ReasonRestartFailed,
				"cannot list %ss for restartPolicy.auto: %v", kind, err))
		}

		for _, c := range candidates {
			needsRestart := workload.UseOf(&c.Spec.Template.Spec, target) > workload.Pulled
			isListed := slices.ContainsFunc(listed, func(t v1beta1.RolloutRestartTarget) bool { return t.Kind == kind && c.matches(t) })
			isNewer := !notAfter.IsZero() && c.CreationTimestamp.After(notAfter)
			if !needsRestart || isListed || isNewer {
				continue
			}

			if err := w.checkVolumes(ctx, c); err != nil {
				firstErr = cmp.Or(firstErr, err)
				continue
			}
			found = append(found, v1beta1.RolloutRestartTarget{Kind: kind, Name: c.Name})
		}
	}
	return found, firstErr
}

// list returns nothing if the cluster does not have the kind.
func (w Workloads) list(ctx context.Context, kind, namespace string) ([]*candidate, error) {
	gvk, _ := kindOf(kind)
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(gvk.GroupVersion().WithKind(gvk.Kind + "List"))
	err := w.Live.List(ctx, list, client.InNamespace(namespace))
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	candidates := make([]*candidate, len(list.Items))
	for i, item := range list.Items {
		candidates[i] = &candidate{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, candidates[i]); err != nil {
			return nil, err
		}
	}
	return candidates, nil
}

func (c *candidate) matches(target v1beta1.RolloutRestartTarget) bool {
	if target.Selector == nil {
		return target.Name == c.Name
	}
	selector, err := metav1.LabelSelectorAsSelector(target.Selector)
	return err == nil && selector.Matches(labels.Set(c.Labels))
}

// startsNewPodFirst reports whether a restart runs an old and a new pod at the same time.
func (c *candidate) startsNewPodFirst() bool {
	rolling := c.Spec.Strategy.RollingUpdate
	if rolling == nil || c.Spec.Replicas == nil || *c.Spec.Replicas == 0 {
		return false
	}

	surge, err := intstr.GetScaledValueFromIntOrPercent(rolling.MaxSurge, int(*c.Spec.Replicas), true)
	return err != nil || surge > 0
}

// checkVolumes refuses a rolling restart if a volume cannot be shared. On another node the new pod would wait forever, and on the
// same node two processes would write one database.
func (w Workloads) checkVolumes(ctx context.Context, c *candidate) error {
	if !c.startsNewPodFirst() {
		return nil
	}

	for _, volume := range c.Spec.Template.Spec.Volumes {
		if volume.PersistentVolumeClaim == nil {
			continue
		}

		claim := &corev1.PersistentVolumeClaim{}
		err := w.Live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: volume.PersistentVolumeClaim.ClaimName}, claim)
		if err != nil {
			return condition.Problemf(v1beta1.ReasonRestartFailed,
				"cannot restart Deployment %s, because its volume %s cannot be checked: %v", c.Name, volume.Name, err)
		}

		modes := claim.Spec.AccessModes
		if !slices.Contains(modes, corev1.ReadWriteMany) && !slices.Contains(modes, corev1.ReadOnlyMany) {
			return condition.Problemf(v1beta1.ReasonRestartFailed,
				"Deployment %s was not restarted, because its new pod would start while the old one still has the volume claim %s, "+
					"which cannot be shared: set its strategy to Recreate, or list it in rolloutRestartTargets", c.Name, claim.Name)
		}
	}
	return nil
}
