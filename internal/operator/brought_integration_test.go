//go:build services

package operator_test

import (
	"errors"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func testStaticRolesRestartOnlyOnRotation(t *testing.T, w *world, r *realServer, pg *pgtest.Cluster) {
	const role, text = "vaultAuthRef: a, mount: db, path: static-creds/app, ", "'{{ toJson .Secrets }}'"
	resources := map[string]string{
		"VaultDynamicSecret/no-flag":  role + "refreshAfter: 5s, destination: {name: NAME, create: true}",
		"VaultDynamicSecret/template": role + "destination: {name: NAME, create: true, transformation: {templates: {all: {text: " + text + "}}}}",
		"VaultSecret/by-path":         "vaultAuthRef: a, sources: [{path: db/static-creds/app}], target: {name: NAME}",
		"VaultStaticSecret/as-kv":     role + "type: kv-v1, destination: {name: NAME, create: true}",
		"VaultSecret/named": "vaultAuthRef: a, sources: [{name: db, path: db/static-creds/app}], " +
			"target: {name: NAME, template: {stringData: {password: '{{ .password }}', all: '{{ toJson .Sources.db }}'}}}",
	}
	versions := map[string]string{}
	for each, spec := range resources {
		kind, name, _ := strings.Cut(each, "/")
		w.kubectl(t, "", "create", "deployment", name, "-n", broughtNamespace, "--image=app", "--replicas=0")
		w.apply(t, resource(kind, broughtNamespace, name, strings.ReplaceAll("{"+spec+", rolloutRestartTargets: [{kind: Deployment, name: NAME}]}", "NAME", name)))
		versions[each] = w.synced(t, each).ResourceVersion
	}
	restarts := func(name string) int64 {
		deployment := &appsv1.Deployment{}
		if err := w.kube.Get(t.Context(), client.ObjectKey{Namespace: broughtNamespace, Name: name}, deployment); err != nil {
			t.Fatal(err)
		}
		return deployment.Generation - 1
	}
	unchanged := func(when string) {
		awaitCountdown(t, r)
		for each, version := range versions {
			if secret := w.synced(t, each); secret.ResourceVersion != version || restarts(secret.Name) != 0 {
				t.Errorf("%s %s: Secret version %s, was %s; %d restarts", each, when, secret.ResourceVersion, version, restarts(secret.Name))
			}
		}
	}
	unchanged("after a read")

	w.stop() // and leave the statuses as earlier releases wrote them
	for each, field := range map[string]string{"vaultdynamicsecret/no-flag": "staticCredsMetaData", "vaultsecret/by-path": "staticRoles"} {
		w.kubectl(t, "", "patch", each, "-n", broughtNamespace, "--subresource=status", "--type=merge", "-p", `{"status":{"`+field+`":null}}`)
	}
	w.start(t)
	unchanged("after an upgrade")

	r.write(t, "db/rotate-role/app", nil)
	for each := range resources {
		secret := w.synced(t, each)
		if pg.Login("app", string(secret.Data["password"])) != nil || restarts(secret.Name) != 1 {
			t.Errorf("%s after a rotation: the password is old, or %d restarts", each, restarts(secret.Name))
		}
	}
}

// awaitCountdown waits until the static role's ttl has changed.
func awaitCountdown(t *testing.T, r *realServer) {
	t.Helper()
	first := r.field(t, "db/static-creds/app", "ttl")
	poll.Within(t, limit, func() error {
		if r.field(t, "db/static-creds/app", "ttl") == first {
			return errors.New("ttl stays " + first)
		}
		return nil
	})
}
