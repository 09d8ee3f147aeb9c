package kubernetes

import (
	"context"
	"errors"
	"net/http"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
)

const namespacesParam = "bound_service_account_namespaces"

// checkNamespace requires the role to list the service account's namespace or select it by label. Labels are
// read at every login, even with local_token_verification, so removing one takes effect at once.
func (m *Method) checkNamespace(ctx context.Context, conf *config, version uint64, r *role, jwt string, who account) error {
	if matches(r.Namespaces, who.Namespace) {
		return nil
	}

	selector, err := kube.ParseSelector(r.Selector, namespacesParam)
	if err != nil { // including an empty selector
		return errNamespace()
	}

	client := m.clientFor(conf, version)
	reviewerJWT, tokenOwner, err := m.reviewer(client, conf, jwt)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	namespaceLabels, err := client.NamespaceLabels(ctx, string(reviewerJWT), who.Namespace)
	if err != nil {
		return m.explainNamespace(conf.Host, tokenOwner, err)
	}
	if !selector.Matches(labels.Set(namespaceLabels)) {
		return errNamespace()
	}
	return nil
}

func errNamespace() error { return engine.Errorf(engine.Denied, "namespace not authorized") }

func (m *Method) explainNamespace(host string, tokenOwner whose, err error) error {
	statusErr, _ := errors.AsType[*kube.StatusError](err)
	switch {
	case statusErr != nil && statusErr.Status == http.StatusNotFound:
		return errNamespace()
	case statusErr != nil && statusErr.Status == http.StatusForbidden:
		return engine.Errorf(tokenOwner.blame(),
			"lookup failed: the role has a namespace selector, but %s does not let %s read namespaces; %s",
			host, tokenOwner, statusErr.Role)
	case errors.Is(err, kube.ErrNotKube):
		return &engine.Error{
			Kind: engine.Upstream,
			Err:  err,
			Text: "lookup failed: " + host + " did not return the namespace; check that kubernetes_host is a Kubernetes API server",
		}
	}
	return m.explain(host, tokenOwner, err)
}
