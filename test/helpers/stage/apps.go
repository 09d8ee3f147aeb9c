package stage

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// StartOperatorWithAppsRole creates the role apps of examples/apps-role.yaml, and starts an operator that uses it, as in the recommended
// set-up. It returns at once.
func (s *Stage) StartOperatorWithAppsRole(ctx context.Context) error {
	policy, err := s.appsPolicy(ctx)
	if err != nil {
		return err
	}

	err = errors.Join(
		s.Write(ctx, "sys/policies/acl/strongroom-apps", map[string]any{"policy": policy}),
		s.Write(ctx, "auth/kubernetes/role/apps", map[string]any{
			"bound_service_account_names":      "*",
			"bound_service_account_namespaces": "*",
			"audience":                         "strongroom-apps",
			"token_policies":                   "strongroom-apps",
			"token_no_default_policy":          true,
		}),
		s.Kube.Create(ctx, &v1beta1.VaultConnection{
			Namespace: home,
			Name:      "default",
			Spec:      v1beta1.VaultConnectionSpec{Address: "http://" + ServerName},
		}),
	)
	if err != nil {
		return err
	}
	return s.StartOperator("--apps-role", "--server-tls-secret=unused/unused") // the server has no TLS
}

func (s *Stage) appsPolicy(ctx context.Context) (string, error) {
	root, err := gobuild.Root()
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(filepath.Join(root, "examples/apps-role.yaml"))
	if err != nil {
		return "", err
	}

	var example v1beta1.VaultPolicy // the first document
	if err := yaml.Unmarshal(text, &example); err != nil {
		return "", err
	}

	mount, err := s.Root.Sys().GetAuthWithContext(ctx, "kubernetes")
	if err != nil {
		return "", err
	}
	return strings.ReplaceAll(example.Spec.HCL, "{{accessor:kubernetes}}", mount.Accessor), nil
}

// Namespace creates a namespace, and waits for its default service account.
func (s *Stage) Namespace(ctx context.Context, name string) error {
	if err := s.Kube.Create(ctx, &corev1.Namespace{Name: name}); err != nil {
		return err
	}
	return s.Plane.WaitServiceAccount(ctx, name, "default")
}
