package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// +kubebuilder:rbac:groups="",resources=pods,verbs=list;watch
// +kubebuilder:rbac:groups=apps,resources=deployments;daemonsets;statefulsets,verbs=list;watch
// +kubebuilder:rbac:groups=batch,resources=cronjobs,verbs=list;watch

const (
	pageSize   = 100 // full objects in memory at a time. An informer would hold its whole first list
	firstRetry = time.Second
	lastRetry  = 2 * time.Minute
)

// NewIndex returns an index of these namespaces, or of all if there are none.
func NewIndex(kube client.WithWatch, namespaces []string) *Index {
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}

	kinds := map[string]func() client.ObjectList{
		"Pod":         func() client.ObjectList { return &corev1.PodList{} },
		"Deployment":  func() client.ObjectList { return &appsv1.DeploymentList{} },
		"StatefulSet": func() client.ObjectList { return &appsv1.StatefulSetList{} },
		"DaemonSet":   func() client.ObjectList { return &appsv1.DaemonSetList{} },
		"CronJob":     func() client.ObjectList { return &batchv1.CronJobList{} },
	}
	x := &Index{users: map[Target][]*summary{}}
	for namespace := range sets.New(namespaces...) {
		for kind, newList := range kinds {
			w := watcher{kube: kube, namespace: namespace, kind: kind, newList: newList}
			x.sources = append(x.sources, &source{watcher: w, objects: map[types.NamespacedName]*summary{}})
		}
	}
	return x
}

// Start keeps the index current until ctx is done. It satisfies the manager's Runnable. Missing permissions stop nothing else.
func (x *Index) Start(ctx context.Context) error {
	var running sync.WaitGroup
	for _, s := range x.sources {
		running.Go(func() { x.run(ctx, s) })
	}
	running.Wait()
	return nil
}

func (x *Index) run(ctx context.Context, s *source) {
	var delay time.Duration
	for timing.Sleep(ctx, delay) {
		began := time.Now()
		err := x.listAndWatch(ctx, s)
		if ctx.Err() != nil {
			return
		}
		x.replace(s, nil)

		if time.Since(began) > lastRetry {
			delay = 0
		}
		delay = timing.NextBackoff(delay, firstRetry, lastRetry)
		if !apierrors.IsResourceExpired(err) {
			log.FromContext(ctx).Error(err, "cannot watch workloads, so reports omit them; check the operator's role",
				"kind", s.kind, "namespace", s.namespace, "retryIn", delay)
		}
	}
}

// listAndWatch returns when it can no longer follow the source.
func (x *Index) listAndWatch(ctx context.Context, s *source) error {
	objects, version, err := s.list(ctx)
	if err != nil {
		return err
	}
	x.replace(s, objects)

	events, err := watchtools.NewRetryWatcherWithContext(ctx, version, s)
	if err != nil {
		return err
	}
	defer events.Stop()

	for event := range events.ResultChan() {
		object, ok := event.Object.(client.Object)
		if !ok {
			return apierrors.FromObject(event.Object)
		}

		var found summary
		if event.Type != watch.Deleted {
			found = summarize(object)
		}
		x.update(s, client.ObjectKeyFromObject(object), &found)
	}
	return errors.New("the watch has stopped")
}

// watcher lists and watches one kind.
type watcher struct {
	kube      client.WithWatch
	namespace string // "": all
	kind      string
	newList   func() client.ObjectList
}

func (w watcher) covers(namespace string) bool {
	return w.namespace == metav1.NamespaceAll || w.namespace == namespace
}

func (w watcher) WatchWithContext(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	return w.kube.Watch(ctx, w.newList(), &client.ListOptions{Namespace: w.namespace, Raw: &options})
}

// list returns the objects that name a target, and the resource version from which to watch.
func (w watcher) list(ctx context.Context) (map[types.NamespacedName]*summary, string, error) {
	objects := map[types.NamespacedName]*summary{}
	keep := func(item runtime.Object) error {
		object, ok := item.(client.Object)
		if !ok {
			return fmt.Errorf("%T has no metadata", item)
		}
		if found := summarize(object); len(found.references) > 0 {
			objects[client.ObjectKeyFromObject(object)] = &found
		}
		return nil
	}

	next := ""
	for {
		page := w.newList()
		if err := w.kube.List(ctx, page, client.InNamespace(w.namespace), client.Limit(pageSize), client.Continue(next)); err != nil {
			return nil, "", err
		}
		if err := meta.EachListItem(page, keep); err != nil {
			return nil, "", err
		}

		next = page.GetContinue()
		if next == "" {
			return objects, page.GetResourceVersion(), nil
		}
	}
}
