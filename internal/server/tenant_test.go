package server

import "testing"

const createTenant = `
	POST sys/namespaces/team {}
	POST team/sys/policies/acl/admin {"policy":"path \"*\" {capabilities=[\"create\",\"read\",\"update\",\"delete\",\"sudo\"]}"}
	POST team/auth/token/create-orphan {"policies":["admin"]} | tenant=client_token`

// Writing these configs sends nothing.
func TestTenantCannotBorrowThePodsAccount(t *testing.T) {
	s := startFullServer(t)
	t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	t.Setenv("KUBERNETES_SERVICE_PORT", "1")

	s.play(createTenant + `
		POST team/sys/mounts/k {"type":"kubernetes"} | as=$tenant
		POST team/k/config {} | as=$tenant 400 +service_account_jwt
		POST team/k/config {"kubernetes_host":"https://kubernetes.default.svc"} | as=$tenant 400 +service_account_jwt
		POST team/k/config {"service_account_jwt":"a.b.c"} | as=$tenant
		POST team/k/config {"service_account_jwt":""} | as=$tenant 400 +service_account_jwt
		POST team/k/config {"service_account_jwt":""}
		POST team/k/config {} | as=$tenant
		POST team/sys/auth/k {"type":"kubernetes"} | as=$tenant
		POST team/auth/k/config {"kubernetes_host":"http://127.0.0.1:2"} | as=$tenant +token_reviewer_jwt
		POST auth/kubernetes/config {"kubernetes_host":"http://127.0.0.1:2"} | -token_reviewer_jwt
		POST team/k/config {"kubernetes_host":"https://127.0.0.1:2"} | as=$tenant
		POST team/k/roles/a {"service_account_name":"a","allowed_kubernetes_namespaces":"a"} | as=$tenant`)

	t.Setenv("KUBERNETES_SERVICE_PORT", "2") // as after a restore into that cluster
	s.play(`
		GET team/k/config | -tenant
		POST team/k/creds/a {} | 400 +root`)
}

func TestTenantsTokenSettingsStayInItsNamespace(t *testing.T) {
	startFullServer(t).play(createTenant + `
		POST sys/policies/acl/visitor {"policy":"path \"team/auth/token/*\" {capabilities=[\"update\"]}"}
		POST auth/token/create {"policies":["visitor"],"ttl":"1h"} | visitor=client_token
		POST team/sys/auth/token/tune {"default_lease_ttl":"100s","max_lease_ttl":"100s"} | as=$tenant
		POST team/auth/token/renew-self {} | as=$visitor +"lease_duration":3600
		POST team/auth/token/create {"id":"chosen-by-the-tenant"} | as=$tenant 400
		POST team/auth/token/create {"policies":["root"]} | as=$tenant 400`)
}
