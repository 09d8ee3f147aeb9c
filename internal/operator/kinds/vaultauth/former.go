package vaultauth

import (
	"context"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// formerFor is the minimum time for which an unused login is remembered. A later recordResolution removes it.
const formerFor = 24 * time.Hour

// Former remembers logins, so that resources can still revoke their credentials after helm uninstall has deleted their VaultAuth. It is
// safe for concurrent use.
type Former struct {
	mu     sync.Mutex
	logins map[loginRequester]formerEntry
	swept  time.Time // when unused logins were last removed
}

// loginRequester identifies the requester of a login.
type loginRequester struct{ namespace, ref, account string }

type formerEntry struct {
	login      vaultclient.Login
	resolvedAt time.Time
}

// recordResolution records the latest resolution of a VaultAuth. It forgets a login that the namespace may no longer use.
func (f *Former) recordResolution(requester loginRequester, login vaultclient.Login, err error) {
	if f == nil {
		return
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	if condition.Is(err, v1beta1.ReasonNamespaceNotAllowed) {
		delete(f.logins, requester)
	}
	if err != nil {
		return
	}

	if f.logins == nil {
		f.logins = map[loginRequester]formerEntry{}
		f.swept = time.Now()
	}
	if time.Since(f.swept) > formerFor {
		f.swept = time.Now()
		for other, known := range f.logins {
			if time.Since(known.resolvedAt) > formerFor {
				delete(f.logins, other)
			}
		}
	}

	f.logins[requester] = formerEntry{login, time.Now()}
}

func (f *Former) get(requester loginRequester) (vaultclient.Login, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	known, ok := f.logins[requester]
	return known.login, ok
}

// LoginToRelease is Login for a deleted resource. A namespace's objects are deleted in any order, so the VaultAuth or an object that it
// references may be gone. It then returns the last remembered login.
func (r Resolver) LoginToRelease(ctx context.Context, namespace, ref, account string) (vaultclient.Login, error) {
	login, err := r.Login(ctx, namespace, ref, account)
	if err == nil || r.Former == nil {
		return login, err
	}

	found, getErr := r.get(ctx, r.AuthName(namespace, ref), &v1beta1.VaultAuth{})
	if getErr != nil {
		return login, err
	}
	dangling := condition.Is(err, v1beta1.ReasonConnectionNotFound, v1beta1.ReasonAuthGlobalNotFound)
	if found && !dangling {
		return login, err // the current VaultAuth takes precedence
	}

	former, remembered := r.Former.get(loginRequester{namespace, ref, account})
	tenant, tenantErr := r.tenant(ctx, namespace)
	sameTenant := tenantErr == nil && tenant == former.Tenant // a recreated namespace may belong to another tenant
	if !remembered || !sameTenant {
		return login, err
	}
	return former, nil
}

// DependsOn reports whether object is the VaultAuth, VaultAuthGlobal or VaultConnection of the login that ref names in namespace. It is
// false if the login cannot be resolved.
func (r Resolver) DependsOn(ctx context.Context, namespace, ref string, object client.Object) bool {
	name := r.AuthName(namespace, ref)
	auth := &v1beta1.VaultAuth{}
	found, err := r.get(ctx, name, auth)
	if err != nil || !found {
		return false
	}

	merged, err := r.settle(ctx, auth)
	if err != nil {
		return false
	}

	key := client.ObjectKeyFromObject(object)
	switch object.(type) {
	case *v1beta1.VaultAuth:
		return key == name
	case *v1beta1.VaultAuthGlobal:
		return key == merged.global
	case *v1beta1.VaultConnection:
		return key == merged.connection
	}
	return false
}
