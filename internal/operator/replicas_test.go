package operator_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/internal/operator"
	"github.com/strongroom/strongroom/internal/operator/shard"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// lease is how long a replica that is cut off is waited for: longer than a machine that is busy with other tests holds one up.
const lease = 15 * time.Second

// testReplicas has two replicas share the namespaces, cuts one off, and then ends the other: what each worked on is taken
// over, late where a lease must run out and at once where it is given up.
func testReplicas(t *testing.T, p *plane) {
	namespaces := make([]string, 2) // of the two shards
	for i := 0; namespaces[0] == "" || namespaces[1] == ""; i++ {
		name := fmt.Sprintf("team-%d", i)
		namespaces[shard.Of(name, 2)] = name
	}
	w := prepareWorld(p, namespaces...)
	w.fake(t)
	w.user = "replica" // its Leases are in a namespace for which the role of config/rbac is not enough
	w.kubectl(t, "", "create", "clusterrolebinding", "replica", "--clusterrole=cluster-admin", "--user=replica")
	for _, namespace := range namespaces {
		w.namespace(t, namespace, "secret/data/x")
		w.vault.KV.Put("secret/x", map[string]any{"A": "1"})
		w.apply(t, manifest(namespace, "x", "secret/x", inline(namespace), ""))
	}
	var cut atomic.Bool
	shards := func(name string) func(*operator.Options) {
		return func(o *operator.Options) {
			o.Shards, o.Replicas, o.LeaseNamespace, o.Identity, o.LeaseDuration = 2, 2, "default", name, lease
		}
	}
	stopA := w.replica(t, shards("a"), &cut)
	stopB := w.replica(t, shards("b"), nil)
	t.Cleanup(func() { stopA(); stopB() })
	holders := func() string {
		names := make([]string, 2)
		for i := range names {
			lease := &coordinationv1.Lease{}
			if err := w.kube.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: fmt.Sprintf("strongroom-operator-shard-%d", i)}, lease); err == nil && lease.Spec.HolderIdentity != nil {
				names[i] = *lease.Spec.HolderIdentity
			}
		}
		return strings.Join(names, " ")
	}
	poll.Within(t, limit, func() error {
		if got := holders(); got != "a b" && got != "b a" {
			return errors.New("the shards are of " + got)
		}
		return nil
	})
	value := 1
	change := func(what string) {
		t.Helper()
		value++
		w.vault.KV.Put("secret/x", map[string]any{"A": fmt.Sprint(value)})
		began := time.Now()
		for _, namespace := range namespaces {
			w.holds(t, namespace, "x", map[string]string{"A": fmt.Sprint(value)})
		}
		t.Logf("%s: all is as it should be after %s", what, time.Since(began).Round(time.Millisecond))
	}
	change("two replicas")
	cut.Store(true)
	change("one is cut off (" + lease.String() + " lease)")
	if got := holders(); got != "b b" {
		t.Errorf("after a was cut off the shards are of %s", got)
	}
	stopA()
	cut.Store(false)
	stopC := w.replica(t, shards("c"), nil)
	t.Cleanup(stopC)
	poll.Within(t, limit, func() error {
		if got := holders(); got != "c b" && got != "b c" {
			return errors.New("a newcomer gets no share: " + got)
		}
		return nil
	})
	change("a newcomer has its share")
	stopB()
	change("one ends by itself")
	stopC()
	testLeader(t, w, namespaces[0], change)
}

// testLeader has one replica work and others stand by: one that is cut off is replaced when its lease has run out, and one
// that ends hands over at once, however long its successor would wait for a lease.
func testLeader(t *testing.T, w *world, role string, change func(what string)) {
	t.Helper()
	elected := func(duration time.Duration) func(*operator.Options) {
		return func(o *operator.Options) {
			o.LeaderElection, o.LeaseNamespace, o.LeaseDuration = true, "default", duration
		}
	}
	var cut atomic.Bool
	stopA := w.replica(t, elected(lease), &cut)
	t.Cleanup(stopA)
	change("a leader")
	logins := w.vault.Auth.Logins(role)
	stopB := w.replica(t, elected(lease), nil)
	t.Cleanup(stopB)
	change("a leader, and one that stands by")
	if n := w.vault.Auth.Logins(role); n != logins {
		t.Errorf("who stands by logs in: %d logins, %d before", n, logins)
	}
	cut.Store(true)
	change("the leader is cut off (" + lease.String() + " lease)")
	stopA()
	stopC := w.replica(t, elected(3*limit), nil)
	t.Cleanup(stopC)
	stopB()
	change("the leader ends by itself (leases of 2m)") // within limit, or it is no hand-over
}
