package vaultauth

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/condition"
)

// checkDestination refuses to send another namespace's headers and params to a server that the tenant chose, because
// they may contain credentials. A VaultAuthGlobal with neither its own nor a default connection leaves that choice open.
func (r Resolver) checkDestination(ctx context.Context, auth *v1beta1.VaultAuth, all settled, connection *v1beta1.VaultConnection) error {
	inherits := !maps.Equal(all.spec.Headers, auth.Spec.Headers) || !maps.Equal(all.spec.Params, auth.Spec.Params)
	if !inherits {
		return nil
	}
	for _, chooser := range []string{auth.Namespace, connection.Namespace} {
		if r.Permits(nil, all.global.Namespace, chooser) {
			return nil
		}
	}

	name := types.NamespacedName{Namespace: cmp.Or(r.OperatorNamespace, all.global.Namespace), Name: defaultName}
	if all.globalConnectionRef != "" {
		name = Ref(all.global.Namespace, all.globalConnectionRef)
	}
	intended := &v1beta1.VaultConnection{}
	found, err := r.get(ctx, name, intended)
	if err != nil {
		return err
	}

	if !found && all.globalConnectionRef == "" {
		return nil
	}
	if strings.TrimSuffix(intended.Spec.Address, "/") == strings.TrimSuffix(connection.Spec.Address, "/") {
		return nil
	}
	return condition.Problemf(v1beta1.ReasonInvalidSpec,
		"the headers and params of VaultAuthGlobal %s are only for the address of VaultConnection %s: remove vaultConnectionRef or mergeStrategy from VaultAuth %s/%s",
		all.global, name, auth.Namespace, auth.Name)
}
