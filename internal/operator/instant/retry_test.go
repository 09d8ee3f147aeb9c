package instant

import (
	"testing"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func TestRetryRefusedWakesOnlyWhatAServerRefused(t *testing.T) {
	hub := NewHub(vaultclient.NewPool(nil, vaultclient.Redirect(nil)))
	watcher := hub.Watcher("VaultSecret")
	watcher.queue = workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	defer watcher.queue.ShutDown()
	request := func(reason string) reconcile.Request {
		return reconcile.Request{Name: reason}
	}
	woken := map[string]bool{"LoginFailed": true, "PermissionDenied": true, "MountNotFound": true, "TemplateError": false, "ServerSealed": false}
	for reason := range woken {
		watcher.Next(request(reason), &condition.Problem{Reason: reason}, time.Hour)
	}
	hub.RetryRefused()
	for reason, want := range woken {
		if _, got := watcher.Woken(request(reason)); got != want {
			t.Errorf("%s: woken is %t", reason, got)
		}
	}
}
