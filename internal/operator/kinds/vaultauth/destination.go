package vaultauth

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/usertext"
)

// checkDestination refuses to send another namespace's headers and params to a server that the tenant chose, because
// they may contain credentials. A VaultAuthGlobal with neither its own nor a default connection leaves that choice open.
func (r Resolver) checkDestination(ctx context.Context, auth *v1beta1.VaultAuth, merged settled, server vaultclient.Server) error {
	inherits := !maps.Equal(merged.spec.Headers, auth.Spec.Headers) || !maps.Equal(merged.spec.Params, auth.Spec.Params)
	if !inherits {
		return nil
	}

	// The VaultAuthGlobal's own namespace and the operator's are trusted to choose the server.
	for _, chooser := range []string{auth.Namespace, merged.connection.Namespace} {
		if r.Permits(nil, merged.global.Namespace, chooser) {
			return nil
		}
	}

	intendedName := types.NamespacedName{Namespace: cmp.Or(r.OperatorNamespace, merged.global.Namespace), Name: defaultName}
	if merged.globalConnectionRef != "" {
		intendedName = Ref(merged.global.Namespace, merged.globalConnectionRef)
	}
	if intendedName == merged.connection {
		return nil
	}

	intended := &v1beta1.VaultConnection{}
	found, err := r.get(ctx, intendedName, intended)
	if err != nil {
		return err
	}

	if !found && merged.globalConnectionRef == "" {
		return nil
	}
	if !found {
		return condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the headers and params of VaultAuthGlobal %s are only for VaultConnection %s: "+
				"create it in a namespace that the operator watches", merged.global, intendedName)
	}

	trusted, err := r.Connections.Server(ctx, intended)
	if problem, ok := condition.As(err); ok {
		return condition.Problemf(problem.Reason, "the headers and params of VaultAuthGlobal %s need a valid VaultConnection %s: %s",
			merged.global, intendedName, problem.Message)
	}
	if err != nil {
		return err
	}

	field := conflictingField(trusted, server)
	if field == "" {
		return nil
	}
	return condition.Problemf(v1beta1.ReasonInvalidSpec,
		"the headers and params of VaultAuthGlobal %s are only for the server of VaultConnection %s, "+
			"but VaultConnection %s differs in %s: "+
			"make them match, or remove vaultConnectionRef or mergeStrategy from VaultAuth %s/%s",
		merged.global, intendedName, merged.connection, field, auth.Namespace, auth.Name)
}

// conflictingField names the setting that lets chosen reach a server that trusted would not, or returns "".
func conflictingField(trusted, chosen vaultclient.Server) string {
	address, err := url.Parse(trusted.Address)
	if err != nil || chosen.Address != trusted.Address {
		return "address"
	}

	host := address.Hostname()
	switch {
	case address.Scheme == "http":
		return ""
	case !strings.EqualFold(cmp.Or(chosen.TLSServerName, host), cmp.Or(trusted.TLSServerName, host)):
		return "tlsServerName" // even without verification, because a proxy can route by this name
	case trusted.SkipTLSVerify:
		return ""
	case chosen.SkipTLSVerify:
		return "skipTLSVerify"
	case !includesCAs(trusted.CACert, chosen.CACert):
		return "the certificates of caCertSecretRef"
	}
	return ""
}

// includesCAs reports whether the PEM bundle trusted has every CA in chosen. An empty bundle means the system's CAs.
func includesCAs(trusted, chosen string) bool {
	if trusted == chosen {
		return true
	}

	allowed, _ := usertext.Certificates(trusted, usertext.Servers) // the client skips the same unusable blocks
	certs, _ := usertext.Certificates(chosen, usertext.Servers)
	for _, cert := range certs {
		if !slices.ContainsFunc(allowed, cert.Equal) {
			return false
		}
	}
	return len(certs) > 0
}
