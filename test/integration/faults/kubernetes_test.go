//go:build faults

package faults

import (
	"context"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/hashicorp/vault/api"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// kubernetes is a control plane, with a client of its administrator.
type kubernetes struct {
	client.Client
	config *rest.Config
	ca     string
}

func startKubernetes(t *testing.T, _ *suite) service {
	cp := kubetest.New(t)
	log.SetLogger(logr.Discard())
	config, err := clientcmd.BuildConfigFromFlags("", cp.Kubeconfig)
	must(t, err)
	config.QPS = -1
	k := kubernetes{config: config, ca: string(cp.CA)}
	k.Client, err = client.New(config, client.Options{})
	must(t, err)
	return service{addr: strings.TrimPrefix(cp.URL, "https://"), operations: []string{"issue", "revoke", "expire"}, mount: k.mount}
}

// mount gives the trial a namespace, and a service account that administers it.
func (k kubernetes) mount(tr *trial) accounts {
	meta := metav1.ObjectMeta{Namespace: tr.name, Name: "engine"}
	account, token := &corev1.ServiceAccount{ObjectMeta: meta}, &authenticationv1.TokenRequest{}
	must(tr.T, k.Create(tr.Context(), &corev1.Namespace{Name: tr.name}))
	must(tr.T, k.Create(tr.Context(), account))
	must(tr.T, k.SubResource("token").Create(tr.Context(), account, token))
	allow := func(yes bool) {
		binding := &rbacv1.RoleBinding{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: tr.name, Name: account.Name}}}
		if yes {
			must(tr.T, k.Create(tr.Context(), binding))
		} else {
			must(tr.T, k.Delete(tr.Context(), binding))
		}
		poll.Until(tr, "the API server has applied the binding", func() bool {
			err := k.listPods(tr, token.Status.Token)
			return yes && err == nil || !yes && apierrors.IsForbidden(err)
		})
	}
	allow(true)
	tr.enable("kubernetes")
	tr.write(tr.name+"/config", object{"kubernetes_host": "https://" + tr.proxy.addr(), "kubernetes_ca_cert": k.ca, "service_account_jwt": token.Status.Token})
	tr.write(tr.name+"/roles/reader", object{"allowed_kubernetes_namespaces": tr.name,
		"generated_role_rules": `{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}`})
	return accounts{
		allow: allow,
		issue: func() (*api.Secret, error) { return tr.try(tr.name+"/creds/reader", nil) },
		works: func(s *api.Secret) error { // the API server learns of a binding through a cache
			return poll.Wait(tr.Context(), func(context.Context) error { return k.listPods(tr, s.Data["service_account_token"].(string)) })
		},
		users: func() []string { return k.generated(tr) },
	}
}

func (k kubernetes) listPods(tr *trial, token string) error {
	config := rest.AnonymousClientConfig(k.config)
	config.BearerToken = token
	c, err := client.New(config, client.Options{Mapper: k.RESTMapper()})
	if err != nil {
		return err
	}
	return c.List(tr.Context(), &corev1.PodList{}, client.InNamespace(tr.name))
}

// generated returns the objects that the engine has created.
func (k kubernetes) generated(tr *trial) (names []string) {
	for _, kind := range [][2]string{{"v1", "ServiceAccount"}, {"rbac.authorization.k8s.io/v1", "Role"}, {"rbac.authorization.k8s.io/v1", "RoleBinding"}} {
		list := &metav1.PartialObjectMetadataList{APIVersion: kind[0], Kind: kind[1] + "List"}
		must(tr.T, k.List(tr.Context(), list, client.InNamespace(tr.name), client.HasLabels{"strongroom/lease"}))
		for _, item := range list.Items {
			names = append(names, kind[1]+"/"+item.Name)
		}
	}
	return names
}
