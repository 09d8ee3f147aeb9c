package vaultconfig

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

// desiredState is the common form of the three kinds: a path with values. Values from Secrets are filled in later.
type desiredState struct {
	serverconfig.Spec
	secretData []v1beta1.SecretField
}

// desiredBy converts a resource. Its error is the problem InvalidSpec.
func desiredBy(object resource) (want desiredState, err error) {
	switch object := object.(type) {
	case *v1beta1.VaultPolicy:
		want, err = desiredPolicy(object)
	case *v1beta1.VaultAuthRole:
		want, err = desiredRole(object)
	case *v1beta1.VaultConfig:
		want, err = desiredConfig(object)
	}
	if err != nil {
		return desiredState{}, invalidSpec(err)
	}

	want.Path, err = serverconfig.CleanPath(want.Path)
	if err != nil {
		return desiredState{}, invalidSpec(err)
	}

	if err := want.declareSecrets(); err != nil {
		return desiredState{}, invalidSpec(err)
	}
	return want, nil
}

func invalidSpec(err error) error { return condition.Problemf(v1beta1.ReasonInvalidSpec, "%v", err) }

// declareSecrets adds an empty value for each field that comes from a Secret.
func (d *desiredState) declareSecrets() error {
	d.Secret = make(map[string]bool, len(d.secretData))
	for _, secret := range d.secretData {
		if _, twice := d.Values[secret.Field]; twice {
			return fmt.Errorf("%s is set in secretData, and is also set elsewhere in the spec: set it only once", secret.Field)
		}
		d.Values[secret.Field] = ""
		d.Secret[secret.Field] = secret.CreateOnly
	}
	return nil
}

func desiredPolicy(policy *v1beta1.VaultPolicy) (desiredState, error) {
	hasHCL := policy.Spec.HCL != ""
	hasRules := len(policy.Spec.Rules) > 0
	if hasHCL == hasRules {
		return desiredState{}, errors.New("set either spec.rules or spec.hcl")
	}

	name, err := serverconfig.CleanPath(cmp.Or(policy.Spec.Name, policy.Name))
	return desiredState{
		Path:   serverconfig.PolicyPrefix + strings.ToLower(name),
		Values: serverconfig.Values{"policy": cmp.Or(policy.Spec.HCL, policyText(policy.Spec.Rules))},
	}, err
}

func desiredConfig(config *v1beta1.VaultConfig) (desiredState, error) {
	path, err := serverconfig.CleanPath(config.Spec.Path)
	if err != nil {
		return desiredState{}, err
	}
	if err := serverconfig.CheckConfigPath(path); err != nil {
		return desiredState{}, fmt.Errorf("spec.path %s: %w", path, err)
	}

	values, err := decodeData(config.Spec.Data)
	return desiredState{serverconfig.Spec{Path: path, Values: values}, config.Spec.SecretData}, err
}

func desiredRole(role *v1beta1.VaultAuthRole) (desiredState, error) {
	spec := &role.Spec
	method := cmp.Or(spec.Method, v1beta1.MethodKubernetes)
	name := cmp.Or(spec.Name, role.Name)
	if strings.Contains(name, "/") && method != "ldap" {
		return desiredState{}, fmt.Errorf("spec.name %q must not contain a slash", name)
	}

	values, err := decodeData(spec.Data)
	if err != nil {
		return desiredState{}, err
	}

	shorthands := serverconfig.Values{
		serverconfig.PoliciesField(method): stringList(spec.Policies),
		"bound_service_account_names":      stringList(spec.ServiceAccounts),
		"bound_service_account_namespaces": stringList(spec.ServiceAccountNamespaces),
	}
	if spec.TTL != "" {
		shorthands["token_ttl"] = spec.TTL
	}
	for field, value := range shorthands {
		if value == nil {
			continue
		}
		if _, twice := values[field]; twice {
			return desiredState{}, fmt.Errorf(
				"spec.data.%s sets the same parameter as another field of the spec: remove one of the two", field)
		}
		values[field] = value
	}

	bindsNamespaces := values["bound_service_account_namespaces"] != nil || values["bound_service_account_namespace_selector"] != nil
	if len(spec.ServiceAccounts) > 0 && !bindsNamespaces {
		values["bound_service_account_namespaces"] = []any{role.Namespace}
	}

	mount := strings.TrimPrefix(strings.Trim(cmp.Or(spec.Mount, method), "/"), "auth/")
	path := "auth/" + mount + "/" + serverconfig.RoleCollection(method) + "/" + name
	return desiredState{serverconfig.Spec{Path: path, Values: values, Complete: true}, spec.SecretData}, nil
}

func decodeData(data *runtime.RawExtension) (serverconfig.Values, error) {
	if data == nil {
		return serverconfig.Values{}, nil
	}

	values, err := serverconfig.DecodeValues(data.Raw)
	if err != nil {
		return nil, errors.New("spec.data must be a map of parameters")
	}
	return values, nil
}

// stringList converts items to a decoded JSON array, or to nil if there are none.
func stringList(items []string) any {
	if len(items) == 0 {
		return nil
	}

	list := make([]any, len(items))
	for i, item := range items {
		list[i] = item
	}
	return list
}
