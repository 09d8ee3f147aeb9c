package vaultauth_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultconnection"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// objects is a reader of what is in it.
type objects struct {
	client.Reader
	auths       []v1beta1.VaultAuth
	connections []v1beta1.VaultConnection
	global      *v1beta1.VaultAuthGlobal
	secrets     []corev1.Secret
	tenant      types.UID // of namespace a
}

func (o *objects) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	switch into := into.(type) {
	case *metav1.PartialObjectMetadata:
		if into.Kind == "Namespace" && key.Name == "a" && o.tenant != "" {
			into.UID = o.tenant
			return nil
		}
	case *v1beta1.VaultAuth:
		for _, auth := range o.auths {
			if client.ObjectKeyFromObject(&auth) == key {
				auth.DeepCopyInto(into)
				return nil
			}
		}
	case *v1beta1.VaultConnection:
		for _, connection := range o.connections {
			if client.ObjectKeyFromObject(&connection) == key {
				connection.DeepCopyInto(into)
				return nil
			}
		}
	case *v1beta1.VaultAuthGlobal:
		if o.global != nil {
			o.global.DeepCopyInto(into)
			return nil
		}
	case *corev1.Secret:
		for _, secret := range o.secrets {
			if client.ObjectKeyFromObject(&secret) == key {
				secret.DeepCopyInto(into)
				return nil
			}
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func resolver() (vaultauth.Resolver, *objects) {
	kubernetes := &v1beta1.KubernetesAuth{Role: "r"}
	has := &objects{
		auths: []v1beta1.VaultAuth{
			{ObjectMeta: named("a", "own"), Spec: v1beta1.VaultAuthSpec{Kubernetes: kubernetes}},
			{ObjectMeta: named("a", "full"), Spec: v1beta1.VaultAuthSpec{
				VaultConnectionRef: "tls", Mount: "k8s", Namespace: "team", Params: map[string]string{"p": "1"}, Headers: map[string]string{"h": "1"},
				Kubernetes: &v1beta1.KubernetesAuth{Role: "r2", ServiceAccount: "app", Audiences: []string{"vault"}, TokenExpirationSeconds: 700},
			}},
			{ObjectMeta: named("a", "norole"), Spec: v1beta1.VaultAuthSpec{}},
			{ObjectMeta: named("a", "far"), Spec: v1beta1.VaultAuthSpec{VaultConnectionRef: "b/default", Kubernetes: kubernetes}},
			{ObjectMeta: named("b", "closed"), Spec: v1beta1.VaultAuthSpec{Kubernetes: kubernetes}},
			{ObjectMeta: named("b", "some"), Spec: v1beta1.VaultAuthSpec{AllowedNamespaces: []string{"x", "a"}, Kubernetes: kubernetes}},
			{ObjectMeta: named("b", "all"), Spec: v1beta1.VaultAuthSpec{AllowedNamespaces: []string{"*"}, Kubernetes: kubernetes}},
		},
		connections: []v1beta1.VaultConnection{
			{ObjectMeta: named("a", "default"), Spec: v1beta1.VaultConnectionSpec{Address: "http://v:1/"}},
			{ObjectMeta: named("b", "default"), Spec: v1beta1.VaultConnectionSpec{Address: "http://v:1"}},
			{ObjectMeta: named("a", "tls"), Spec: v1beta1.VaultConnectionSpec{Address: "https://v:1", CACertSecretRef: "ca", TLSServerName: "n", Timeout: "2s"}},
		},
		secrets: []corev1.Secret{{ObjectMeta: named("a", "ca"), Data: map[string][]byte{"ca.crt": []byte("PEM")}}},
	}
	return vaultauth.Resolver{Connections: vaultconnection.Resolver{Cache: has, Live: has}}, has
}

func TestLogin(t *testing.T) {
	r, _ := resolver()
	for _, test := range []struct{ ref, account, want string }{
		{"own", "", "http://v:1 kubernetes r a/default"},
		{"own", "other", "http://v:1 kubernetes r a/other"},
		{"full", "", "https://v:1 k8s r2 a/app"},
		{"b/some", "", "http://v:1 kubernetes r a/default"},
		{"b/all", "", "http://v:1 kubernetes r a/default"},
	} {
		login, err := r.Login(t.Context(), "a", test.ref, test.account)
		if got := strings.Join([]string{login.Address, login.Mount, login.Role, login.ServiceAccount.String()}, " "); err != nil || got != test.want {
			t.Errorf("%s: %s, %v; want %s", test.ref, got, err, test.want)
		}
	}
	full, err := r.Login(t.Context(), "a", "full", "")
	if err != nil || full.CACert != "PEM" || full.TLSServerName != "n" || full.Timeout != 2*time.Second || full.Namespace != "team" ||
		full.Params["p"] != "1" || full.ExtraHeaders["h"] != "1" || full.Audiences[0] != "vault" || full.TokenExpirationSeconds != 700 {
		t.Errorf("%+v, %v", full, err)
	}
}

// helm uninstall deletes a VaultAuth before those that use it; these give back what they hold all the same.
func TestLoginToRelease(t *testing.T) {
	for name, c := range map[string]struct {
		change func(has *objects)
		want   bool
	}{
		"nothing has changed":         {func(*objects) {}, true},
		"the VaultAuth has gone":      {func(has *objects) { has.auths = nil }, true},
		"its connection is gone":      {func(has *objects) { has.connections = nil }, true},
		"its namespace is made anew":  {func(has *objects) { has.auths, has.tenant = nil, "another" }, false},
		"it allows the namespace not": {func(has *objects) { has.auths[slices.IndexFunc(has.auths, isAll)].Spec.AllowedNamespaces = nil }, false},
	} {
		r, has := resolver()
		r.Former, has.tenant = new(vaultauth.Former), "one"
		before, err := r.Login(t.Context(), "a", "b/all", "")
		if err != nil {
			t.Fatal(err)
		}
		c.change(has)
		login, err := r.LoginToRelease(t.Context(), "a", "b/all", "")
		if got := err == nil && login.Key() == before.Key(); got != c.want {
			t.Errorf("%s: %+v, %v", name, login, err)
		}
	}
	r, _ := resolver()
	r.Former = new(vaultauth.Former)
	if _, err := r.LoginToRelease(t.Context(), "a", "none", ""); !condition.Is(err, v1beta1.ReasonAuthNotFound) {
		t.Errorf("one that was never there: %v", err)
	}
}

func isAll(auth v1beta1.VaultAuth) bool { return auth.Namespace == "b" && auth.Name == "all" }

// Whoever gets a namespace of the name of one that was deleted gets none of its logins, which live on for a while.
func TestANamespaceMadeAnewLogsInAnew(t *testing.T) {
	r, has := resolver()
	inline := &v1beta1.VaultSecretServer{Address: "http://v:1", Auth: v1beta1.VaultSecretAuth{Kubernetes: v1beta1.VaultSecretKubernetesAuth{Role: "r"}}}
	keys := make(map[vaultclient.LoginKey]bool)
	for _, tenant := range []types.UID{"one", "one", "two"} {
		has.tenant = tenant
		referred, err := r.Login(t.Context(), "a", "own", "")
		spelt, err2 := r.Inline(t.Context(), "a", inline, "")
		if err != nil || err2 != nil || referred.Key() != spelt.Key() {
			t.Errorf("%+v, %+v (%v, %v)", referred, spelt, err, err2)
		}
		keys[referred.Key()] = true
	}
	if len(keys) != 2 {
		t.Errorf("%d logins of two namespaces of one name", len(keys))
	}
	r.Namespaces = []string{"a"} // without rights to ask for them
	if login, err := r.Login(t.Context(), "a", "own", ""); err != nil || login.Tenant != "" {
		t.Errorf("%+v, %v", login, err)
	}
}

func TestLoginRefusals(t *testing.T) {
	for _, test := range []struct {
		ref, reason, says string
		change            func(r *vaultauth.Resolver, has *objects)
	}{
		{"none", v1beta1.ReasonAuthNotFound, "no VaultAuth none in namespace a", nil},
		{"b/none", v1beta1.ReasonNamespaceNotAllowed, "VaultAuth b/none does not allow namespace a", nil},
		{"b/closed", v1beta1.ReasonNamespaceNotAllowed, "VaultAuth b/closed does not allow namespace a", nil},
		{"b/all", v1beta1.ReasonNamespaceNotAllowed, "VaultAuth b/all does not allow namespace a", func(r *vaultauth.Resolver, _ *objects) { r.Namespaces = []string{"a"} }},
		{"norole", v1beta1.ReasonInvalidSpec, "requires spec.kubernetes.role", nil},
		{"far", v1beta1.ReasonNamespaceNotAllowed, "VaultConnection b/default does not allow namespace a", nil},
		{"own", v1beta1.ReasonMethodNotSupported, `method "aws"`, func(_ *vaultauth.Resolver, has *objects) { has.auths[0].Spec.Method = "aws" }},
		{"own", v1beta1.ReasonAuthGlobalNotFound, "no VaultAuthGlobal g in namespace a: create it", func(_ *vaultauth.Resolver, has *objects) {
			has.auths[0].Spec.VaultAuthGlobalRef = &v1beta1.VaultAuthGlobalRef{Name: "g"}
		}},
		{"own", v1beta1.ReasonConnectionNotFound, "no VaultConnection default in namespace a", func(_ *vaultauth.Resolver, has *objects) { has.connections = nil }},
		{"full", v1beta1.ReasonInvalidSpec, "key ca.crt of Secret ca, but the Secret or the key does not exist", func(_ *vaultauth.Resolver, has *objects) { has.secrets = nil }},
		{"full", v1beta1.ReasonInvalidSpec, `timeout "20ms" of VaultConnection tls`, func(_ *vaultauth.Resolver, has *objects) { has.connections[2].Spec.Timeout = "20ms" }},
	} {
		r, has := resolver()
		if test.change != nil {
			test.change(&r, has)
		}
		_, err := r.Login(t.Context(), "a", test.ref, "")
		if !condition.Is(err, test.reason) || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%s: %v, want %s %s", test.ref, err, test.reason, test.says)
		}
	}
}

// Where nothing is named, the operator's own namespace serves: its VaultConnection all, its VaultAuth those it allows.
func TestDefaults(t *testing.T) {
	r, has := resolver()
	r.OperatorNamespace = "op"
	has.connections = append(has.connections, v1beta1.VaultConnection{ObjectMeta: named("op", "default"), Spec: v1beta1.VaultConnectionSpec{Address: "http://op:1"}})
	has.auths = append(has.auths, v1beta1.VaultAuth{
		ObjectMeta: named("op", "default"), Spec: v1beta1.VaultAuthSpec{AllowedNamespaces: []string{"a"}, Kubernetes: &v1beta1.KubernetesAuth{Role: "op"}},
	})
	for _, test := range []struct{ namespace, ref, want string }{
		{"a", "", "http://op:1 op a/default"},
		{"a", "own", "http://op:1 r a/default"},
		{"op", "b/closed", "http://op:1 r op/default"},
	} {
		login, err := r.Login(t.Context(), test.namespace, test.ref, "")
		if got := strings.Join([]string{login.Address, login.Role, login.ServiceAccount.String()}, " "); err != nil || got != test.want {
			t.Errorf("%s in %s: %s, %v; want %s", test.ref, test.namespace, got, err, test.want)
		}
	}
	if _, err := r.Login(t.Context(), "b", "", ""); !condition.Is(err, v1beta1.ReasonNamespaceNotAllowed) || !strings.Contains(err.Error(), "set spec.vaultAuthRef to a VaultAuth in this resource's namespace") {
		t.Error(err)
	}
	has.connections[3].Spec.AllowedNamespaces = []string{"b"}
	if _, err := r.Login(t.Context(), "a", "own", ""); !condition.Is(err, v1beta1.ReasonNamespaceNotAllowed) {
		t.Errorf("a default VaultConnection that lists others: %v", err)
	}
}

func TestInheritedHeadersStayWithTheirServer(t *testing.T) {
	headers := v1beta1.MergeStrategy{Headers: v1beta1.MergeUnion}
	for name, c := range map[string]struct {
		owner, theirs, own string
		merge              v1beta1.MergeStrategy
		refused            bool
	}{
		"headers":            {"b", "default", "tls", headers, true},
		"params":             {"b", "default", "tls", v1beta1.MergeStrategy{Params: v1beta1.MergeReplace}, true},
		"default connection": {"b", "", "tls", headers, true},
		"deleted connection": {"b", "gone", "tls", headers, true},
		"nothing inherited":  {"b", "default", "tls", v1beta1.MergeStrategy{}, false},
		"same address":       {"b", "default", "default", headers, false},
		"same namespace":     {"a", "default", "tls", headers, false},
		"no connection":      {"c", "", "tls", headers, false},
	} {
		r, has := resolver()
		key := map[string]string{"key": "value"}
		has.global = &v1beta1.VaultAuthGlobal{ObjectMeta: named(c.owner, "g"), Spec: v1beta1.VaultAuthGlobalSpec{
			AllowedNamespaces: []string{"a"}, VaultConnectionRef: c.theirs, Headers: key, Params: key,
		}}
		has.auths[0].Spec.VaultConnectionRef = c.own
		has.auths[0].Spec.VaultAuthGlobalRef = &v1beta1.VaultAuthGlobalRef{Namespace: c.owner, Name: "g", MergeStrategy: &c.merge}

		_, err := r.Login(t.Context(), "a", "own", "")
		if (err != nil) != c.refused || condition.Is(err, v1beta1.ReasonInvalidSpec) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
