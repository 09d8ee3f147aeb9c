package handover

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// An outcome says what becomes of a Secret.
type outcome int

const (
	proceed  outcome = iota
	skipped          // it belongs to something else
	doubtful         // the facts do not decide, so it proceeds only if the user names it
	refused          // moving it would do harm, or cannot work
	stopped          // it should proceed, but something that the user can correct prevents that
)

// A verdict is an outcome with its reason.
type verdict struct {
	outcome outcome
	reason  string
}

func (v *verdict) stop(err error) { *v = verdict{outcome: stopped, reason: err.Error()} }

func because(o outcome, format string, args ...any) verdict {
	return verdict{outcome: o, reason: fmt.Sprintf(format, args...)}
}

// judge decides from the cluster alone whether to adopt a Secret.
func (s *survey) judge(secret *corev1.Secret, isNamed bool) verdict {
	for _, rule := range []func(*corev1.Secret) verdict{s.skipOwn, s.refuseRebuildNeeds, skipByType, s.skipOwned, s.skipProduced} {
		if v := rule(secret); v.outcome != proceed {
			return v
		}
	}

	if v := s.doubt(secret); v.outcome != proceed && !isNamed {
		return v
	}
	return s.stopForProducer(secret)
}

// skipOwn skips what the operator fills already. A Secret that outlived its VaultSecret still names it.
func (s *survey) skipOwn(secret *corev1.Secret) verdict {
	source := secret.Annotations[v1beta1.SourceAnnotation]
	name, isLocal := strings.CutPrefix(source, "VaultSecret/"+secret.Namespace+"/")
	isOrphan := isLocal && s.resources[secret.Namespace+"/"+name] == nil

	if source == "" || isOrphan {
		return verdict{}
	}
	return because(skipped, "the operator manages it already")
}

// refuseRebuildNeeds refuses what a new cluster needs before Strongroom runs, because nothing could then create it.
func (s *survey) refuseRebuildNeeds(secret *corev1.Secret) verdict {
	user := s.neededBy[fullName(secret)]
	if known := recognizeRebuildNeed(secret); known != "" {
		user = known
	}

	if user == "" {
		return verdict{}
	}
	return because(refused, "in a rebuild, %s needs it before secrets can sync", user)
}

// recognizeRebuildNeed names what needs a Secret, by the Secret alone.
func recognizeRebuildNeed(secret *corev1.Secret) string {
	keys := slices.Collect(maps.Keys(secret.Data))
	isSOPSKey := func(key string) bool { return strings.HasSuffix(key, ".agekey") || strings.HasPrefix(key, "sops.") }
	isKit := strings.HasSuffix(secret.Name, "-recovery") && slices.Contains(keys, "UNSEAL_KEY")

	switch {
	case secret.Name == "vault-recovery", isKit, secret.Labels[managedByLabel] == "strongroom-tls":
		return "Strongroom's server"
	case secret.Name == "argocd-secret", secret.Labels["argocd.argoproj.io/secret-type"] != "":
		return "Argo CD"
	case slices.ContainsFunc(keys, isSOPSKey):
		return "SOPS"
	case secret.Labels["sealedsecrets.bitnami.com/sealed-secrets-key"] != "":
		return "Sealed Secrets"
	case slices.Contains(keys, "1password-credentials.json"):
		return "1Password Connect"
	case slices.Contains(keys, "CRYPTO_KEY_VALUE"):
		return "an encrypted Longhorn volume"
	}
	return ""
}

func skipByType(secret *corev1.Secret) verdict {
	switch {
	case secret.Type == "helm.sh/release.v1":
		return because(skipped, "it is Helm's record of a release")
	case secret.Type == corev1.SecretTypeServiceAccountToken:
		return because(skipped, "it is a service account token")
	case secret.Type == corev1.SecretTypeBootstrapToken:
		return because(skipped, "it is a bootstrap token")
	case secret.DeletionTimestamp != nil:
		return because(skipped, "it is being deleted")
	case len(secret.Data) == 0:
		return because(skipped, "it has no data")
	}
	return verdict{}
}

// skipOwned skips what another controller or a chart would write again.
func (s *survey) skipOwned(secret *corev1.Secret) verdict {
	for _, owner := range secret.OwnerReferences {
		if !isProducer(owner) {
			return because(skipped, "%s owns it", describeOwner(owner))
		}
	}

	// By default, cert-manager sets no owner reference.
	switch {
	case secret.Annotations["cert-manager.io/certificate-name"] != "", secret.Labels[managedByLabel] == "cert-manager":
		return because(skipped, "cert-manager owns it")
	case secret.Labels[managedByLabel] == "cloudnative-pg":
		return because(skipped, "CloudNativePG owns it")
	case secret.Annotations[reflector+"reflects"] != "", secret.Annotations[replicator+"replicate-from"] != "":
		return because(skipped, "it is a copy of another Secret")
	case secret.Annotations["argocd.argoproj.io/hook"] != "":
		return because(skipped, "it is an Argo CD hook, which each sync replaces")
	}

	// A producer copies its own labels to the Secret, so they do not show that a chart renders the Secret itself.
	if release, found := helmReleaseOf(secret); found && !s.isProduced(secret) {
		return because(skipped, "the Helm release %s renders it", release)
	}
	return verdict{}
}

// isProducer reports whether an owner is an ExternalSecret or a SealedSecret.
func isProducer(owner metav1.OwnerReference) bool {
	switch groupOf(owner) + "/" + owner.Kind {
	case externalSecretsGroup + "/ExternalSecret", sealedSecretsGroup + "/SealedSecret":
		return true
	}
	return false
}

func (s *survey) isProduced(secret *corev1.Secret) bool {
	return len(s.producers[fullName(secret)]) > 0 || slices.ContainsFunc(secret.OwnerReferences, isProducer)
}

func groupOf(owner metav1.OwnerReference) string {
	group, _, found := strings.Cut(owner.APIVersion, "/")
	if !found {
		return ""
	}
	return group
}

func describeOwner(owner metav1.OwnerReference) string {
	if groupOf(owner) == "postgresql.cnpg.io" {
		return "CloudNativePG"
	}
	return owner.Kind + " " + owner.Name
}

// skipProduced skips the Secrets of those ExternalSecrets and SealedSecrets that a VaultSecret cannot replace.
func (s *survey) skipProduced(secret *corev1.Secret) verdict {
	if secret.Annotations["sealedsecrets.bitnami.com/patch"] == "true" {
		return because(skipped, "a SealedSecret writes only some of its keys")
	}

	for _, producer := range s.producers[fullName(secret)] {
		policy := field(producer.Object, "spec", "target", "creationPolicy")
		if !slices.Contains([]string{"", "Owner", "Orphan"}, policy) {
			return because(skipped, "%s writes only some of its keys", describe(producer))
		}
		if usesGenerator(producer) {
			return because(skipped, "%s generates its values, which may need to change", describe(producer))
		}
		if owner := metav1.GetControllerOf(producer); owner != nil {
			return because(skipped, "%s owns its %s", describeOwner(*owner), producer.GetKind())
		}
	}
	return verdict{}
}

// stopForProducer stops at an ExternalSecret that would ignore the new owner. The handover makes it sync again, even with CreatedOnce.
// A SealedSecret, and an ExternalSecret with the default policies, leave another owner's Secret alone.
func (s *survey) stopForProducer(secret *corev1.Secret) verdict {
	isExternal := secret.Labels["reconcile.external-secrets.io/managed"] != "" ||
		slices.ContainsFunc(secret.OwnerReferences, func(owner metav1.OwnerReference) bool { return groupOf(owner) == externalSecretsGroup })
	if isExternal && slices.Contains(s.forbidden, "externalsecrets") {
		return because(stopped, "you may not list externalsecrets, which shows whether its ExternalSecret would keep writing it")
	}

	for _, producer := range s.producers[fullName(secret)] {
		switch isOrphaning := field(producer.Object, "spec", "target", "creationPolicy") == "Orphan"; {
		case isOrphaning && len(secret.OwnerReferences) > 0:
			return because(stopped, "%s has not applied its creationPolicy yet: check its status", describe(producer))
		case isOrphaning && len(argoGuards(secret)) > 0: // without an owner, Argo CD could prune it along with that resource
			return because(stopped, "%s would keep writing it: first set its target.creationPolicy to Owner, "+
				"which may sync its source's current values", describe(producer))
		case isOrphaning:
			return because(stopped, "%s would keep writing it: first remove that resource, which leaves the Secret", describe(producer))
		case field(producer.Object, "spec", "target", "deletionPolicy") == "Delete":
			return because(stopped, "%s could still delete it: first set its target.deletionPolicy to Retain", describe(producer))
		}
	}
	return verdict{}
}

func usesGenerator(producer *unstructured.Unstructured) bool {
	for _, list := range []string{"data", "dataFrom"} {
		entries, _, _ := unstructured.NestedSlice(producer.Object, "spec", list)
		for _, each := range entries {
			if entry, _ := each.(map[string]any); field(entry, "sourceRef", "generatorRef", "name") != "" {
				return true
			}
		}
	}
	return false
}

// doubt finds signs that a Secret should stay, which only its owner can judge.
func (s *survey) doubt(secret *corev1.Secret) verdict {
	if len(s.forbidden) > 0 {
		return because(doubtful, "you may not list %s, which could write or need it", strings.Join(s.forbidden, ", "))
	}
	if component := s.hosts[secret.Namespace]; component != "" {
		return because(doubtful, "%s runs in its namespace, so a rebuild may need it first", component)
	}
	if user := cmp.Or(s.usedBy[fullName(secret)], s.usedBy["/"+secret.Name]); user != "" {
		return because(doubtful, "%s uses it, so a rebuild may need it first", user)
	}
	if hasCopies(secret) {
		return because(doubtful, "it is copied to other namespaces, where a rebuild may need it first")
	}

	for _, producer := range s.producers[fullName(secret)] {
		if release, found := helmReleaseOf(producer); found {
			return because(doubtful, "the Helm release %s renders its %s", release, producer.GetKind())
		}
	}
	if s.isProduced(secret) {
		return verdict{}
	}

	if hasKustomizeHash(secret.Name) {
		return because(doubtful, "Kustomize seems to generate its name, so the workloads' references would change with the manifest")
	}
	if writer := unknownWriter(secret); writer != "" {
		return because(doubtful, "%q wrote it, which may be a controller", writer)
	}
	return verdict{}
}

func hasCopies(secret *corev1.Secret) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(secret.Annotations)), isCopySetting)
}

func hasKustomizeHash(name string) bool {
	const length, alphabet = 10, "2456789bcdfghkmt"
	suffix := name[strings.LastIndex(name, "-")+1:]
	return suffix != name && len(suffix) == length && strings.Trim(suffix, alphabet) == ""
}

// manifestWriters are prefixes of the field managers that write only what a person or a manifest tells them to.
var manifestWriters = []string{
	"kubectl", "k9s", "before-first-apply",
	"argocd-controller", "argocd-application-controller", "kustomize-controller",
	"externalsecrets.external-secrets.io/", // whose ExternalSecret is gone
	operatorManager,                        // before a release
}

// unknownWriter names another writer of the Secret's data. Many controllers set no owner reference, and this is their only trace.
func unknownWriter(secret *corev1.Secret) string {
	for _, entry := range secret.ManagedFields {
		if hasField(entry, "data") && !hasAnyPrefix(entry.Manager, manifestWriters) {
			return entry.Manager
		}
	}
	return ""
}

func isLonghornBackupCredential(secret *corev1.Secret) bool {
	if secret.Annotations["longhorn.io/backup-target"] != "" {
		return true
	}

	isCredential := func(key string) bool { return hasAnyPrefix(key, []string{"AWS_", "AZBLOB_", "CIFS_"}) }
	return strings.HasPrefix(secret.Namespace, "longhorn") && slices.ContainsFunc(slices.Collect(maps.Keys(secret.Data)), isCredential)
}

// oldManifestOf names the manifest that has produced a Secret until now, and what applies it.
func (s *survey) oldManifestOf(secret *corev1.Secret) string {
	manifest, tracker := "Secret "+fullName(secret), trackerOf(secret)
	if producers := s.producers[fullName(secret)]; len(producers) > 0 {
		manifest, tracker = describe(producers[0]), trackerOf(producers[0])
	} else if owners := secret.OwnerReferences; len(owners) > 0 {
		manifest = owners[0].Kind + " " + secret.Namespace + "/" + owners[0].Name
	}
	return withTracker(manifest, tracker)
}
