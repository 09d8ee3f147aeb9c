# The kubernetes secrets engine, with live leases. Prints the objects that Vault created, so that a test can put them into its own cluster.
# Needs kubectl, and the KUBECONFIG of a disposable control plane on loopback: go run ./test/helpers/kubetest/cmd/kubeup up
exec 3>&1 >&2
host=$(kubectl config view --minify -o jsonpath='{.clusters[0].cluster.server}')
[[ $host == https://127.0.0.1:* ]]
kubectl create namespace imported
kubectl -n imported create serviceaccount engine
kubectl create clusterrolebinding imported --clusterrole=cluster-admin --serviceaccount=imported:engine
kubectl config view --minify --flatten -o jsonpath='{.clusters[0].cluster.certificate-authority-data}' | base64 -d >ca.crt
vault secrets enable -max-lease-ttl=87600h -default-lease-ttl=8760h kubernetes
vault write kubernetes/config kubernetes_host="$host" kubernetes_ca_cert=@ca.crt disable_local_ca_jwt=true \
  service_account_jwt="$(kubectl -n imported create token engine --duration=10m)"

rules='{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}'
role() { vault write "kubernetes/roles/$1" allowed_kubernetes_namespaces=imported name_template='imported-{{.RoleName}}' "${@:2}"; }
role existing service_account_name=engine token_default_ttl=1h token_max_ttl=2h token_default_audiences=a,b \
  allowed_kubernetes_namespace_selector='{"matchLabels":{"team":"a"}}'
role bound kubernetes_role_name=reader extra_labels=team=a extra_annotations=note=b
role rules generated_role_rules="$rules"
role wide generated_role_rules="$rules" kubernetes_role_type=ClusterRole
for name in existing bound rules; do vault write "kubernetes/creds/$name" kubernetes_namespace=imported >/dev/null; done
vault write kubernetes/creds/wide cluster_role_binding=true >/dev/null

roles=$(for name in existing bound rules wide; do vault read -format=json "kubernetes/roles/$name" | jq .data; done | jq -cs .)
kubectl get serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings -A -l app.kubernetes.io/created-by -o json |
  jq --arg roles "$roles" '.items |= map(select(.metadata.name | startswith("imported-")) | .metadata |= {name, namespace, labels}) | {objects: tojson, $roles}' >&3
