//go:build clients

package guides_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// kubeSecondClusterSetup starts two control planes. The server's pod is in the first, which stays the current context.
func kubeSecondClusterSetup(t *testing.T, s *session) {
	kubeStartWithAuth(t, s)

	edge := kubetest.New(t)
	s.run(t, fmt.Sprintf(`sed 's/"kubetest"/"edge"/; s/"admin"/"edge-admin"/' %s >/run/edge.kubeconfig
export KUBECONFIG=$KUBECONFIG:/run/edge.kubeconfig
cp %s server-ca.crt`, edge.Kubeconfig, filepath.Join(s.tlsDir, "tls.crt")))
	s.fill("<SERVER_ADDRESS>", serverAddr)
	s.fill("<EDGE_API>", edge.URL)
	s.fill("-f edge.yaml", "-f edge.yaml --set hooks.upgradeCRDs.enabled=false")

	s.before["4. Sync a secret"] = func() {
		s.run(t, kubeEdgeOperatorConfig)
		kubeRunOperator(t, s, "--operator-namespace=vault-secrets-operator", "--report-as=edge")
	}
	s.before["Disconnect the cluster"] = func() { s.run(t, kubeEdgeIsIsolated) }
	kubeAfterPage(t, s, `(VAULT_TOKEN=${edge_token:?} vault kv get secret/edge/shop/db 2>&1 || true) | grep 'Code: 403'`)
}

// kubeEdgeOperatorConfig gives the operator the service account that the chart has created.
const kubeEdgeOperatorConfig = `cp /run/edge.kubeconfig /run/operator.kubeconfig
token=$(kubectl --context edge create token vault-secrets-operator-controller-manager -n vault-secrets-operator)
kubectl --kubeconfig=/run/operator.kubeconfig config set-credentials operator --token="${token:?}"
kubectl --kubeconfig=/run/operator.kubeconfig config set-context --current --user=operator`

// kubeEdgeIsIsolated checks that a namespace of edge reads only its folder, and that the first cluster cannot log in as edge.
const kubeEdgeIsIsolated = `vault kv put secret/apps/shop/db password=first-cluster
vault kv put secret/edge/blog/db password=other-namespace
jwt=$(kubectl --context edge create token default -n shop --audience=strongroom-edge)
edge_token=$(vault write -field=token auth/edge/login role=edge-apps jwt="${jwt:?}")
VAULT_TOKEN=${edge_token:?} vault kv get -field=password secret/edge/shop/db | grep -x correct-horse
(VAULT_TOKEN=$edge_token vault kv get secret/apps/shop/db 2>&1 || true) | grep 'Code: 403'
(VAULT_TOKEN=$edge_token vault kv get secret/edge/blog/db 2>&1 || true) | grep 'Code: 403'
(VAULT_TOKEN=$edge_token vault write cubbyhole/x a=b 2>&1 || true) | grep 'Code: 403'
VAULT_TOKEN=$edge_token vault token renew
kubectl create namespace shop
kubectl create serviceaccount app -n shop
jwt=$(kubectl create token app -n shop --audience=strongroom-edge)
(vault write auth/edge/login role=edge-apps jwt="${jwt:?}" 2>&1 || true) | grep 'Code: 403'`
