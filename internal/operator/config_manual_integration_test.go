//go:build services

package operator_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// testManual applies the manifests of docs/guides/config-resources.md, and tries its tenant's policy.
func (w configWorld) testManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/config-resources.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := func(language string) (texts []string) {
		for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
			texts = append(texts, match[1])
		}
		return texts
	}
	database := pgtest.New(t)
	database.Query(t, "CREATE ROLE manual LOGIN CREATEROLE PASSWORD '"+canary+"pg'")
	w.plain(t, platform, "postgres", map[string]string{"password": canary + "pg"})
	w.server.write(t, "sys/auth/approle", map[string]any{"type": "approle"})
	w.apply(t, strings.NewReplacer("namespace: vault", "namespace: "+platform, "Ref: platform", "Ref: auth", "username: vault", "username: manual",
		"postgres.shop:5432/shop", database.Addr()+"/postgres?sslmode=disable").Replace(strings.Join(blocks("yaml"), "---\n")))
	w.status(t, &v1beta1.VaultPolicy{}, platform, "shop", "Valid")
	w.status(t, &v1beta1.VaultAuthRole{}, platform, "shop", "Valid")
	w.status(t, &v1beta1.VaultAuthRole{}, platform, "ci", "Valid")
	w.status(t, &v1beta1.VaultConfig{}, platform, "database-shop", "Valid")

	// A later write must not bring the first password back.
	w.server.write(t, "database/rotate-root/shop", nil)
	w.patch(t, &v1beta1.VaultConfig{}, platform, "database-shop", map[string]any{"data": map[string]any{"allowed_roles": []string{"other"}}})
	w.awaitField(t, "database/config/shop", "allowed_roles", "[other]")
	w.server.write(t, "database/rotate-root/shop", nil)

	w.server.write(t, "sys/policies/acl/manual", map[string]any{"policy": strings.Replace(blocks("hcl")[0], `namespaces" = ["shop"]`, `namespaces" = ["`+tenant+`"]`, 1)})
	w.server.write(t, "auth/kubernetes/role/manual", map[string]any{
		"bound_service_account_names": "default", "bound_service_account_namespaces": tenant, "token_policies": "manual",
	})
	w.apply(t, resource("VaultAuth", tenant, "manual", "{vaultConnectionRef: auth, kubernetes: {role: manual}}"))
	for _, c := range [][3]string{
		{"shop-worker", "policies: [shop], ttl: 1h", "Valid"},
		{"shop-greedy", "policies: [shop, platform]", "PermissionDenied"},
		{"shop-legacy", "data: {policies: [platform]}", "PermissionDenied"},
		{"shop-foreign", "policies: [shop], serviceAccountNamespaces: ['*']", "PermissionDenied"},
	} {
		w.apply(t, resource("VaultAuthRole", tenant, c[0], "{vaultAuthRef: manual, serviceAccounts: [worker], "+c[1]+"}"))
		w.status(t, &v1beta1.VaultAuthRole{}, tenant, c[0], c[2])
	}
	w.status(t, &v1beta1.VaultAuthRole{}, tenant, "shop-greedy", "PermissionDenied", "The server explains: ", "parameters")
}
