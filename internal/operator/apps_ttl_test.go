package operator_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func (w appsWorld) testTokenLife(t *testing.T) {
	jwt := w.kubectl(t, "", "create", "token", "default", "-n", "store", "--audience=strongroom-apps")
	login, err := w.server.root.Logical().WriteWithContext(t.Context(), "auth/kubernetes/login", map[string]any{"role": "apps", "jwt": jwt})
	if err != nil {
		t.Fatal(err)
	}
	pod, err := w.server.Nodes[0].Client(login.Auth.ClientToken)
	if err != nil {
		t.Fatal(err)
	}

	renewed, err := pod.Auth().Token().RenewSelfWithContext(t.Context(), 768*3600)
	if err != nil {
		t.Fatal(err)
	}
	if seconds := renewed.Auth.LeaseDuration; seconds > 4*3600 {
		t.Errorf("the token was renewed for %d hours", seconds/3600)
	}

	for _, path := range []string{"auth/token/create", "auth/token/create-orphan"} {
		if _, err := pod.Logical().WriteWithContext(t.Context(), path, nil); err == nil {
			t.Errorf("%s issued a token, which the role's maximum would not limit", path)
		}
	}
}

// testMaxTTL changes one secret while several tokens reach their maximum. Another secret, and its workload, must stay as they are.
func (w appsWorld) testMaxTTL(t *testing.T) {
	w.patch(t, &v1beta1.VaultAuthRole{}, "servers", "apps", map[string]any{"ttl": "4s", "data": map[string]any{"token_max_ttl": "7s"}})
	poll.Until(t, "the role's short maximum", func() bool {
		role, err := w.server.root.Logical().ReadWithContext(t.Context(), "auth/kubernetes/role/apps")
		return err == nil && fmt.Sprint(role.Data["token_max_ttl"]) == "7"
	})

	w.kubectl(t, `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","namespace":"brief"},"spec":{"replicas":0,
"selector":{"matchLabels":{"app":"web"}},"template":{"metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"name":"c","image":"none"}]}}}}`,
		"apply", "-f", "-")
	w.server.write(t, "secret/data/apps/brief/steady", map[string]any{"data": map[string]any{"key": canary}})
	w.apply(t, resource("VaultStaticSecret", "brief", "steady", `{mount: secret, type: kv-v2, path: apps/brief/steady, refreshAfter: 1s,
  destination: {name: steady, create: true}, rolloutRestartTargets: [{kind: Deployment, name: web}]}`))
	w.status(t, &v1beta1.VaultStaticSecret{}, "brief", "steady", "Valid")
	before, err := w.secret("brief", "steady")
	if err != nil {
		t.Fatal(err)
	}

	// This resource polls far less often than the test waits, so its event stream must follow each login.
	w.request(t, "brief", "db", "brief", "")
	seen := map[string]bool{}
	version := 1
	poll.Within(t, 4*limit, func() error {
		version++
		w.put(t, "brief", strconv.Itoa(version))
		w.holds(t, "brief", "db", map[string]string{"brief": canary + strconv.Itoa(version)})

		valid := w.accessorsOf(t, "brief")
		for _, accessor := range valid {
			seen[accessor] = true
		}
		if ended := len(seen) - len(valid); ended < 3 {
			return fmt.Errorf("only %d tokens have expired", ended)
		}
		return nil
	})
	w.put(t, "brief", "last")
	w.holds(t, "brief", "db", map[string]string{"brief": canary + "last"})

	if after, err := w.secret("brief", "steady"); err != nil || after.ResourceVersion != before.ResourceVersion {
		t.Errorf("the unchanged Secret was written again: %v", err)
	}

	var web appsv1.Deployment
	if err := w.kube.Get(t.Context(), client.ObjectKey{Namespace: "brief", Name: "web"}, &web); err != nil || web.Generation != 1 {
		t.Errorf("the workload has the generation %d: %v", web.Generation, err)
	}

	var events corev1.EventList
	if err := w.kube.List(t.Context(), &events, client.InNamespace("brief")); err != nil {
		t.Fatal(err)
	}
	for _, event := range events.Items {
		if event.Type == corev1.EventTypeWarning {
			t.Errorf("a sync failed: %s: %s", event.Reason, event.Message)
		}
	}

	w.remove(t, &v1beta1.VaultStaticSecret{}, "brief", "steady")
	w.remove(t, &v1beta1.VaultSecret{}, "brief", "db")
	w.applyExample(t)
}

// accessorsOf returns the accessors of a Kubernetes namespace's valid tokens.
func (w appsWorld) accessorsOf(t *testing.T, namespace string) (accessors []string) {
	all, err := w.server.root.Logical().ListWithContext(t.Context(), "auth/token/accessors")
	if err != nil {
		t.Fatal(err)
	}

	for _, accessor := range all.Data["keys"].([]any) {
		token, err := w.server.root.Auth().Token().LookupAccessorWithContext(t.Context(), accessor.(string))
		if err != nil {
			continue // it has just expired
		}
		if strings.HasPrefix(fmt.Sprint(token.Data["display_name"]), "kubernetes-"+namespace+"-") {
			accessors = append(accessors, accessor.(string))
		}
	}
	return accessors
}
