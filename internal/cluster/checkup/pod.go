package checkup

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/kube"
)

// kubeTimeout is short, because a network policy may drop every request to the API server.
const kubeTimeout = 4 * time.Second

// Pod is the pod that this node runs in.
type Pod struct {
	Namespace, Name string
	Sources         string       // the chart's JSON list of Secrets and ConfigMaps; may be empty
	Client          *kube.Client // may be nil
}

// check reports on the objects that the pod needs in order to start again. It omits those that it cannot read.
func (p *Pod) check(ctx context.Context) []doctor.PodObject {
	if p == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, kubeTimeout)
	defer cancel()

	return append(checkSources(p.Sources), p.checkAPIObjects(ctx)...)
}

func (p *Pod) checkAPIObjects(ctx context.Context) []doctor.PodObject {
	if p.Client == nil {
		return nil
	}

	// A token is valid only while its service account exists.
	pod, err := p.Client.Inspect(ctx, kube.KindPod, p.Namespace, p.Name)
	if kube.IsUnauthorized(err) {
		return []doctor.PodObject{{Kind: kube.ServiceAccount, Missing: true}}
	}
	if pod == nil {
		return nil
	}

	objects := append(p.checkStatefulSet(ctx, pod), doctor.PodObject{Kind: kube.ServiceAccount})
	objects = append(objects, p.checkExists(ctx, kube.KindPriorityClass, pod.Spec.PriorityClassName)...)

	var claims []string
	for _, volume := range pod.Spec.Volumes {
		claims = append(claims, volume.PersistentVolumeClaim.ClaimName)
	}
	return append(objects, p.checkExists(ctx, kube.KindClaim, claims...)...)
}

// checkStatefulSet derives the name from the pod's, because an orphaned pod has no owner reference.
func (p *Pod) checkStatefulSet(ctx context.Context, pod *kube.Inspected) []doctor.PodObject {
	labels := pod.Metadata.Labels
	hasOtherOwner := slices.ContainsFunc(pod.Metadata.Owners, func(owner kube.Object) bool { return owner.APIVersion != "apps/v1" })
	if hasOtherOwner || labels["statefulset.kubernetes.io/pod-name"] == "" {
		return nil
	}

	name := strings.TrimSuffix(strings.TrimRight(p.Name, "0123456789"), "-")
	set, err := p.Client.Inspect(ctx, kube.KindStatefulSet, p.Namespace, name)
	if err != nil {
		return nil
	}
	if isDeleted(set) {
		return []doctor.PodObject{{Kind: kube.KindStatefulSet, Name: name, Missing: true}}
	}

	isOutdated := set.Status.UpdateRevision != labels["controller-revision-hash"]
	objects := []doctor.PodObject{{Kind: kube.KindStatefulSet, Name: name, TemplateChanged: isOutdated}}
	if set.Spec.Replicas > 1 { // the pods find each other through the headless Service
		objects = append(objects, p.checkExists(ctx, kube.KindService, set.Spec.ServiceName)...)
	}
	return objects
}

// checkExists ignores empty names. If it cannot read one object, it returns only the missing ones,
// so that the doctor does not report this kind as healthy.
func (p *Pod) checkExists(ctx context.Context, kind string, names ...string) (objects []doctor.PodObject) {
	isComplete := true
	for _, name := range names {
		if name == "" {
			continue
		}

		object, err := p.Client.Inspect(ctx, kind, p.Namespace, name)
		if err != nil {
			isComplete = false
			continue
		}
		objects = append(objects, doctor.PodObject{Kind: kind, Name: name, Missing: isDeleted(object)})
	}

	if isComplete {
		return objects
	}
	return slices.DeleteFunc(objects, func(o doctor.PodObject) bool { return !o.Missing })
}

func isDeleted(object *kube.Inspected) bool {
	return object == nil || object.Metadata.DeletionTimestamp != ""
}
