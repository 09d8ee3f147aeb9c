package handover

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/strongroom/strongroom/api/v1beta1"
)

const (
	externalSecretsGroup = "external-secrets.io"
	sealedSecretsGroup   = "bitnami.com"
	fluxSourceGroup      = "source.toolkit.fluxcd.io"
)

// A survey is what the rest of the cluster says about its Secrets. The maps' keys are NAMESPACE/NAME.
type survey struct {
	resources map[string]*v1beta1.VaultSecret         // by their own name
	producers map[string][]*unstructured.Unstructured // ExternalSecrets and SealedSecrets, by their Secret
	neededBy  map[string]string                       // what needs a Secret before Strongroom runs
	usedBy    map[string]string                       // what might; a cluster-wide user's reference has no namespace
	hosts     map[string]string                       // by namespace: the component there that must run before secrets can sync

	forbidden []string // the resources that the caller may not list
}

// A surveyed is a resource that the survey reads.
type surveyed struct {
	resource  schema.GroupResource
	isCluster bool
	add       func(*survey, *unstructured.Unstructured) error
}

func surveyedResources() []surveyed {
	of := func(group, resource string) schema.GroupResource {
		return schema.GroupResource{Group: group, Resource: resource}
	}
	return []surveyed{
		{resource: of(externalSecretsGroup, "externalsecrets"), add: (*survey).addProducer},
		{resource: of(sealedSecretsGroup, "sealedsecrets"), add: (*survey).addProducer},

		{resource: pods, add: (*survey).addPod},
		{resource: of(v1beta1.Group, "vaultconnections"), add: (*survey).addReferences},
		{resource: of(v1beta1.Group, "vaultauths"), add: (*survey).addReferences},
		{resource: of(v1beta1.Group, "vaultauthglobals"), add: (*survey).addReferences},
		{resource: of(fluxSourceGroup, "gitrepositories"), add: (*survey).addReferences},
		{resource: of(fluxSourceGroup, "ocirepositories"), add: (*survey).addReferences},
		{resource: of(fluxSourceGroup, "helmrepositories"), add: (*survey).addReferences},
		{resource: of(fluxSourceGroup, "buckets"), add: (*survey).addReferences},
		{resource: of("kustomize.toolkit.fluxcd.io", "kustomizations"), add: (*survey).addKustomization},
		{resource: of("helm.toolkit.fluxcd.io", "helmreleases"), add: (*survey).addHelmRelease},
		{resource: of("cert-manager.io", "issuers"), add: (*survey).addIssuer},
		{resource: of("cert-manager.io", "clusterissuers"), isCluster: true, add: (*survey).addIssuer},

		// External Secrets keeps producing the Secrets that are refused here, so a rebuild needs its credentials too.
		{resource: of(externalSecretsGroup, "secretstores"), add: (*survey).addReferences},
		{resource: of(externalSecretsGroup, "clustersecretstores"), isCluster: true, add: (*survey).addReferences},
	}
}

func takeSurvey(ctx context.Context, cluster *Cluster, namespace string) (*survey, error) {
	s := &survey{
		resources: map[string]*v1beta1.VaultSecret{},
		producers: map[string][]*unstructured.Unstructured{},
		neededBy:  map[string]string{},
		usedBy:    map[string]string{},
		hosts:     map[string]string{},
	}
	if err := cluster.list(ctx, vaultSecrets, namespace, s.addResource); err != nil {
		return nil, err
	}

	for _, each := range surveyedResources() {
		scope := namespace
		if each.isCluster {
			scope = ""
		}

		err := cluster.list(ctx, each.resource, scope, func(object *unstructured.Unstructured) error { return each.add(s, object) })
		switch {
		case apierrors.IsForbidden(err) && each.isCluster: // no tenant may, and its credentials are not in a tenant's namespace
		case apierrors.IsForbidden(err):
			s.forbidden = append(s.forbidden, each.resource.Resource)
		case err != nil:
			return nil, err
		}
	}
	return s, nil
}

func (s *survey) addResource(object *unstructured.Unstructured) (err error) {
	s.resources[fullName(object)], err = decode[v1beta1.VaultSecret](object)
	return err
}

func (s *survey) addProducer(object *unstructured.Unstructured) error {
	if field(object.Object, "spec", "target", "creationPolicy") == "None" {
		return nil
	}

	secret := object.GetNamespace() + "/" + cmp.Or(field(object.Object, "spec", "target", "name"), object.GetName())
	s.producers[secret] = append(s.producers[secret], object)
	return nil
}

func (s *survey) addReferences(object *unstructured.Unstructured) error {
	for _, secret := range referencedSecrets(object.Object["spec"], object.GetNamespace(), false) {
		s.neededBy[secret] = describe(object)
	}
	return nil
}

func (s *survey) addKustomization(object *unstructured.Unstructured) error {
	for _, secret := range secretsInList(object, "spec", "postBuild", "substituteFrom") {
		s.usedBy[secret] = describe(object)
	}
	return s.addReferences(object)
}

func (s *survey) addHelmRelease(object *unstructured.Unstructured) error {
	chart := cmp.Or(field(object.Object, "spec", "chart", "spec", "chart"), field(object.Object, "spec", "chartRef", "name"))
	if name := path.Base(chart); name != "vault" && name != "vault-secrets-operator" {
		return nil
	}

	for _, secret := range secretsInList(object, "spec", "valuesFrom") {
		s.neededBy[secret] = describe(object)
	}
	return nil
}

// addIssuer notes the Secrets of an issuer, which may sign the server's certificate.
func (s *survey) addIssuer(object *unstructured.Unstructured) error {
	for _, secret := range referencedSecrets(object.Object["spec"], object.GetNamespace(), false) {
		s.usedBy[secret] = describe(object)
	}
	return nil
}

// secretsInList returns NAMESPACE/NAME of the Secrets in a list of references that have a kind.
func secretsInList(object *unstructured.Unstructured, fields ...string) []string {
	var found []string
	references, _, _ := unstructured.NestedSlice(object.Object, fields...)
	for _, each := range references {
		if reference, _ := each.(map[string]any); reference["kind"] == "Secret" {
			found = append(found, object.GetNamespace()+"/"+field(reference, "name"))
		}
	}
	return found
}

func (s *survey) addPod(pod *unstructured.Unstructured) error {
	component := componentOf(pod)
	if component == "" {
		return nil
	}

	s.hosts[pod.GetNamespace()] = component
	for _, secret := range referencedSecrets(pod.Object["spec"], pod.GetNamespace(), false) {
		s.neededBy[secret] = component
	}
	return nil
}

// componentOf names a pod's component, if that must run before secrets can sync.
func componentOf(pod *unstructured.Unstructured) string {
	labels := pod.GetLabels()
	switch {
	case slices.Contains([]string{"argocd-repo-server", "argocd-application-controller"}, labels["app.kubernetes.io/name"]):
		return "Argo CD"
	case slices.Contains([]string{"source-controller", "kustomize-controller"}, labels["app"]):
		return "Flux"
	case strings.HasPrefix(labels["helm.sh/chart"], "vault-secrets-operator-"):
		return "Strongroom's operator"
	}

	containers, _, _ := unstructured.NestedSlice(pod.Object, "spec", "containers")
	for _, each := range containers {
		container, _ := each.(map[string]any)
		if strings.Contains(field(container, "image"), "strongroom-operator") {
			return "Strongroom's operator"
		}

		// Values can change the server's labels and image, but not this variable.
		variables, _, _ := unstructured.NestedSlice(container, "env")
		for _, each := range variables {
			if variable, _ := each.(map[string]any); variable["name"] == "VAULT_CLUSTER_ADDR" {
				return "Strongroom's server"
			}
		}
	}
	return ""
}

// referencedSecrets returns NAMESPACE/NAME of the Secrets that part of a spec names. By convention, such a field has "secret" in its own
// name or in a parent's, as in secretName, secretRef.name and imagePullSecrets[].name.
func referencedSecrets(part any, namespace string, isReference bool) []string {
	var found []string
	switch part := part.(type) {
	case []any:
		for _, each := range part {
			found = append(found, referencedSecrets(each, namespace, isReference)...)
		}

	case map[string]any:
		if name := field(part, "name"); isReference && name != "" {
			found = append(found, cmp.Or(field(part, "namespace"), namespace)+"/"+name)
		}
		for key, value := range part {
			namesSecret := strings.Contains(strings.ToLower(key), "secret")
			if name, isString := value.(string); isString && namesSecret {
				found = append(found, namespace+"/"+name)
			}
			found = append(found, referencedSecrets(value, namespace, isReference || namesSecret)...)
		}
	}
	return found
}
