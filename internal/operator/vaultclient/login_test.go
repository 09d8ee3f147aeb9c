package vaultclient_test

import (
	"context"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// A token that the API server refuses is no fault that passes: the status tells it, and no resource waits for it to go.
func TestARefusedTokenRequestIsTold(t *testing.T) {
	kube := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		SubResourceCreate: func(context.Context, client.Client, string, client.Object, client.Object, ...client.SubResourceCreateOption) error {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "serviceaccounts"}, "app", nil)
		},
	}).Build()
	_, err := vaultclient.Credentials(kube, kube)(t.Context(), vaultclient.Login{ServiceAccount: types.NamespacedName{Namespace: "a", Name: "app"}})
	if !condition.Is(err, v1beta1.ReasonLoginFailed) || !strings.Contains(err.Error(), "serviceAccountNames") {
		t.Errorf("%v", err)
	}
}
