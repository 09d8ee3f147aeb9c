package vaultauth

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// LoginToReadKV is Login, but uses the role apps if ref is empty and there is no default VaultAuth.
// Other kinds must not fall back: that role could not revoke or delete what a former default VaultAuth created.
func (r Resolver) LoginToReadKV(ctx context.Context, namespace, ref, account string) (vaultclient.Login, error) {
	if ref != "" {
		return r.Login(ctx, namespace, ref, account)
	}

	if !r.AppsRole {
		login, err := r.Login(ctx, namespace, ref, account)
		if problem, ok := condition.As(err); ok && condition.Is(err, v1beta1.ReasonNamespaceNotAllowed, v1beta1.ReasonAuthNotFound) {
			err = condition.Problemf(problem.Reason,
				"%s. To use the role apps without a VaultAuth, set recommended=true in the operator's chart", problem.Message)
		}
		return login, err
	}

	hasDefault, err := r.get(ctx, r.AuthName(namespace, ref), &v1beta1.VaultAuth{})
	if err != nil {
		return vaultclient.Login{}, err
	}
	if hasDefault {
		return r.Login(ctx, namespace, ref, account)
	}
	return r.appsLogin(ctx, namespace, account)
}

func (r Resolver) appsLogin(ctx context.Context, namespace, account string) (vaultclient.Login, error) {
	server, err := r.appsServer(ctx, namespace)
	if err != nil {
		return vaultclient.Login{}, err
	}
	tenant, err := r.tenant(ctx, namespace)
	if err != nil {
		return vaultclient.Login{}, err
	}

	return vaultclient.Login{
		Server:         server,
		Tenant:         tenant,
		Method:         v1beta1.MethodKubernetes,
		Mount:          v1beta1.MethodKubernetes,
		Role:           vaultclient.AppsRole,
		Audiences:      []string{vaultclient.AppsAudience},
		ServiceAccount: types.NamespacedName{Namespace: namespace, Name: cmp.Or(account, defaultAccount)},
	}, nil
}

// appsServer prefers the default VaultConnection of the operator's namespace, and never uses a tenant's.
func (r Resolver) appsServer(ctx context.Context, namespace string) (vaultclient.Server, error) {
	if r.OperatorNamespace == "" {
		return r.Connections.MainService(ctx)
	}

	connection, err := r.connection(ctx, types.NamespacedName{Namespace: r.OperatorNamespace, Name: defaultName}, namespace)
	if condition.Is(err, v1beta1.ReasonConnectionNotFound) {
		return r.Connections.MainService(ctx)
	}
	if err != nil {
		return vaultclient.Server{}, err
	}
	return r.Connections.Server(ctx, connection)
}

// checkAppsAudience refuses to send a token for the role apps to a server or mount that a tenant chose. With that token, the
// owner of a shared VaultAuth or VaultConnection could read its users' secrets. The owners are Kubernetes namespaces.
func (r Resolver) checkAppsAudience(ctx context.Context, login vaultclient.Login, authOwner, connectionOwner string) error {
	if !r.AppsRole || !slices.Contains(login.Audiences, vaultclient.AppsAudience) {
		return nil
	}

	// Another mount would send the token on to its own kubernetes_host.
	isAppsMount := login.Namespace == "" && strings.Trim(login.Mount, "/") == v1beta1.MethodKubernetes
	if !isAppsMount && authOwner != r.OperatorNamespace {
		return condition.Problemf(v1beta1.ReasonInvalidSpec,
			"the audience %s is only for auth/kubernetes in the root namespace: "+
				"remove the login's mount and namespace, or use another audience",
			vaultclient.AppsAudience)
	}

	if connectionOwner == r.OperatorNamespace {
		return nil
	}

	address, err := url.Parse(login.Address)
	isOwnServer := err == nil && r.Connections.IsServerHost(address.Hostname())
	if isOwnServer {
		trusted, err := r.Connections.WithServerTLS(ctx, vaultclient.Server{Address: "https://" + address.Host})
		if err != nil {
			return err
		}
		if conflictingField(trusted, login.Server) == "" {
			return nil
		}
	}

	return condition.Problemf(v1beta1.ReasonInvalidSpec,
		"the audience %s is only for Services in namespace %s, verified with the operator's CA: "+
			"correct the address and TLS settings, or use another audience",
		vaultclient.AppsAudience, r.Connections.ServerTLS.Namespace)
}
