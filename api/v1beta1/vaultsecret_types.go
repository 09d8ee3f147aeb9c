package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// VaultSecretSpec specifies what to read, how to log in, and which Secret to write to.
//
// +kubebuilder:validation:XValidation:rule="!has(self.vault) || !has(self.vaultAuthRef)",message="set at most one of spec.vault (server and login inline) and spec.vaultAuthRef (the name of a VaultAuth)"
// +kubebuilder:validation:XValidation:rule="has(self.source) != has(self.sources)",message="set exactly one of spec.source and spec.sources"
type VaultSecretSpec struct {
	// Vault specifies the server and the login settings inline, as an alternative to vaultAuthRef.
	// +optional
	Vault *VaultSecretServer `json:"vault,omitempty"`
	// VaultAuthRef names a VaultAuth in this namespace. Use NAMESPACE/NAME for a VaultAuth in another namespace; that VaultAuth
	// must allow this namespace. Default: the operator's default VaultAuth, or else the role apps with recommended=true.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	VaultAuthRef string `json:"vaultAuthRef,omitempty"`
	// ServiceAccount in this namespace to log in as. Default: the service account set in the VaultAuth or in spec.vault. If none
	// is set there, the service account named default is used.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// RefreshAfter is the interval between reads of the source, with 10% jitter. The minimum is 1s. Default: 30s. The default
	// rises to 1h as long as the operator receives an event from the server for every change.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	RefreshAfter string `json:"refreshAfter,omitempty"`
	// Source is the secret to read.
	// +optional
	Source *VaultSecretSource `json:"source,omitempty"`
	// Sources combines several sources in one Secret. It is an error if two sources provide the same key; use rewrite to rename
	// one of the keys.
	// +optional
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	Sources []VaultSecretPart `json:"sources,omitempty"`
	// Target is the Secret to write to.
	Target VaultSecretTarget `json:"target"`
	// RolloutRestartTargets lists the workloads to restart when the data changes.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	RolloutRestartTargets []RolloutRestartTarget `json:"rolloutRestartTargets,omitempty"`
	// RestartPolicy controls which workloads are restarted, and when.
	// +optional
	RestartPolicy *RestartPolicy `json:"restartPolicy,omitempty"`
}

// VaultSecretServer specifies a server and how to log in to it, without a VaultAuth.
type VaultSecretServer struct {
	// Address of the server: http://HOST:PORT or https://HOST:PORT.
	// +kubebuilder:validation:Pattern=`^https?://[^\s?#@]+$`
	// +kubebuilder:validation:MaxLength=512
	Address string `json:"address"`
	// SkipTLSVerify turns off verification of the server's certificate. Use this field only for tests. It has no effect on http
	// addresses.
	// +optional
	SkipTLSVerify bool `json:"skipTLSVerify,omitempty"`
	// CACert holds the PEM certificates to trust.
	// +optional
	CACert string `json:"caCert,omitempty"`
	// Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Namespace string `json:"namespace,omitempty"`
	// Auth specifies how to log in.
	Auth VaultSecretAuth `json:"auth"`
}

// VaultSecretAuth specifies how the operator logs in for a VaultSecret.
type VaultSecretAuth struct {
	// Kubernetes configures login with a short-lived service account token.
	Kubernetes VaultSecretKubernetesAuth `json:"kubernetes"`
}

// VaultSecretKubernetesAuth logs in with a short-lived service account token. The service account must be in the
// VaultSecret's namespace.
type VaultSecretKubernetesAuth struct {
	// Role is the auth method's role to log in with.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Role string `json:"role"`
	// MountPath is the path of the auth method on the server. Default: kubernetes.
	// +optional
	// +kubebuilder:default=kubernetes
	// +kubebuilder:validation:MaxLength=512
	MountPath string `json:"mountPath,omitempty"`
	// ServiceAccount to log in as. Default: the service account named default.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Audiences of the token. Default: the audience of the Kubernetes API server.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	Audiences []string `json:"audiences,omitempty"`
}

// VaultSecretSource is the secret to read.
type VaultSecretSource struct {
	// KV identifies a secret in a KV engine.
	KV KVSource `json:"kv"`
	// Generate lists the keys to generate in the secret at kv.path. The operator writes a random value to a listed key only if
	// that key has never had a value. Generate requires KV version 2.
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=key
	Generate []GeneratedKey `json:"generate,omitempty"`
	// Base64Keys lists the keys whose values the server stores in base64, such as a keystore. The operator decodes them before it
	// applies any rewrite rule or template.
	// +optional
	// +listType=set
	Base64Keys []string `json:"base64Keys,omitempty"`
}

// GeneratedKey is a key of a KV secret. The key's initial value is generated from a password policy. An existing value is
// never replaced.
type GeneratedKey struct {
	// Key is the key's name on the server, before any rewrite rule or template is applied.
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
	// PasswordPolicy is the name of a policy at sys/policies/password on the server.
	// +kubebuilder:validation:Pattern=`^[_a-zA-Z0-9][-._a-zA-Z0-9]*$`
	// +kubebuilder:validation:MaxLength=253
	PasswordPolicy string `json:"passwordPolicy"`
}

// KVSource refers to a secret in a KV engine.
type KVSource struct {
	// Path of the secret, including the mount, such as secret/longhorn-r2. Use the same path as for `vault kv get`. The operator
	// asks the server which part of the path is the mount.
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=1024
	Path string `json:"path"`
	// Version of the KV engine, not of the secret: 1 or 2 (also v1, v2, kv-v1, kv-v2). Default: detected from the server.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? (self == 1 || self == 2) : self in ['1', '2', 'v1', 'v2', 'kv-v1', 'kv-v2']",message="is the version of the KV engine, not of the secret: 1 or 2 (also v1, v2, kv-v1, kv-v2)"
	Version *intstr.IntOrString `json:"version,omitempty"`
}

// VaultSecretPart is one entry in the sources list of a VaultSecret.
//
// +kubebuilder:validation:XValidation:rule="(has(self.kv) ? 1 : 0) + (has(self.find) ? 1 : 0) + (has(self.path) ? 1 : 0) == 1",message="set exactly one of kv, find and path"
// +kubebuilder:validation:XValidation:rule="!has(self.generate) || has(self.kv)",message="generate works only with kv, not with find or path"
type VaultSecretPart struct {
	// Name lets templates refer to this source, as in {{ .Sources.NAME.KEY }}.
	// +optional
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_]*$`
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name,omitempty"`
	// KV identifies a secret in a KV engine.
	// +optional
	KV *KVSource `json:"kv,omitempty"`
	// Generate lists the keys to generate in the secret at kv.path. The operator writes a random value to a listed key only if
	// that key has never had a value. Generate requires KV version 2.
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=key
	Generate []GeneratedKey `json:"generate,omitempty"`
	// Base64Keys lists the keys whose values the server stores in base64, such as a keystore. The operator decodes them before it
	// applies any rewrite rule or template.
	// +optional
	// +listType=set
	Base64Keys []string `json:"base64Keys,omitempty"`
	// Find reads all secrets under a prefix of a KV engine.
	// +optional
	Find *FindSource `json:"find,omitempty"`
	// Path is an API path to read with GET, such as pki/cert/ca or identity/oidc/.well-known/keys. The path can belong to any
	// engine.
	// +optional
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=1024
	Path string `json:"path,omitempty"`
	// Includes lists regular expressions. If the list is not empty, a key is kept only if it matches one of them. Keys are
	// matched before the rewrite rules rename them.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Includes []string `json:"includes,omitempty"`
	// Excludes lists regular expressions. A key is dropped if it matches one of them. Keys are matched before the rewrite rules
	// rename them.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Excludes []string `json:"excludes,omitempty"`
	// Rewrite renames keys. The rules are applied in order.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Rewrite []KeyRewrite `json:"rewrite,omitempty"`
}

// FindSource selects all secrets under a prefix of a KV engine. Each key of each secret is renamed to PATH_KEY, where PATH
// is the secret's path below the prefix. Characters that are invalid in a Secret key are replaced with _.
type FindSource struct {
	// Path is the prefix to search, including the mount, such as secret/teams/red.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Path string `json:"path"`
	// Version of the KV engine, not of a secret. Default: detected from the server.
	// +optional
	Version *intstr.IntOrString `json:"version,omitempty"`
	// Match is a regular expression that selects secrets by their path below the prefix. Default: all secrets.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Match string `json:"match,omitempty"`
}

// KeyRewrite renames keys by replacing the matches of Pattern with Replacement.
type KeyRewrite struct {
	// Pattern is a regular expression.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Pattern string `json:"pattern"`
	// Replacement can refer to groups of the pattern, such as $1.
	// +kubebuilder:validation:MaxLength=512
	Replacement string `json:"replacement"`
}

// VaultSecretTarget is the Secret to write to.
//
// +kubebuilder:validation:XValidation:rule="!has(self.kind) || self.kind != 'ConfigMap' || !has(self.template) || !has(self.template.type)",message="a ConfigMap has no type"
type VaultSecretTarget struct {
	// Name of the Secret, in the namespace of the VaultSecret.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name"`
	// Overwrite lets the operator take over a Secret that already exists under the target name. If overwrite is false, the
	// existing Secret is left unchanged. A Secret that a controller owns is never taken over. Overwrite applies only in the
	// namespace of the VaultSecret, and never to copies in other namespaces.
	// +optional
	Overwrite bool `json:"overwrite,omitempty"`
	// Kind of the target: Secret, or ConfigMap for data that is not secret. Default: Secret.
	// +optional
	// +kubebuilder:validation:Enum=Secret;ConfigMap
	Kind string `json:"kind,omitempty"`
	// Immutable marks the target as immutable. When the data changes, the operator replaces the target with a new object.
	// +optional
	Immutable bool `json:"immutable,omitempty"`
	// DeletionPolicy specifies what happens to the target when the VaultSecret is deleted. Default: Delete.
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
	// NamespaceSelector copies the target to each namespace that has these labels. Each receiving namespace must opt in with the
	// annotation secrets.hashicorp.com/accept-from: NAMESPACE, where NAMESPACE is the namespace of the VaultSecret.
	// +optional
	NamespaceSelector *metav1.LabelSelector `json:"namespaceSelector,omitempty"`
	// Template defines the contents of the Secret. Without a template, every key of the source becomes a key of the Secret.
	// Strings are copied unchanged, and other values are encoded as JSON.
	// +optional
	Template *SecretTemplate `json:"template,omitempty"`
}

// SecretTemplate defines the contents of the target Secret.
type SecretTemplate struct {
	// Type of the Secret. Default: Opaque. Changing the type replaces the Secret, because Kubernetes does not allow editing the
	// type.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Type string `json:"type,omitempty"`
	// StringData maps keys of the Secret to Go templates. In a template, refer to a key of the source as {{ .KEY }} or
	// {{ .Secrets.KEY }}.
	// +optional
	// +kubebuilder:validation:MaxProperties=512
	StringData map[string]string `json:"stringData,omitempty"`
	// Data maps keys of the Secret to fixed values in base64. These values are not rendered as templates.
	// +optional
	// +kubebuilder:validation:MaxProperties=512
	Data map[string][]byte `json:"data,omitempty"`
	// Metadata holds labels and annotations of the Secret.
	// +optional
	Metadata SecretTemplateMetadata `json:"metadata,omitempty"`
	// Labels is the same as metadata.labels. If both fields set the same key, the value in metadata takes precedence.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations is the same as metadata.annotations. If both fields set the same key, the value in metadata takes precedence.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}

// SecretTemplateMetadata holds labels and annotations of the target Secret.
type SecretTemplateMetadata struct {
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}

// VaultSecretStatus reports whether the target matches the source.
type VaultSecretStatus struct {
	SyncStatus `json:",inline"`
	// Copies lists the namespaces that the target has been copied to, or is about to be copied to.
	// +optional
	Copies []string `json:"copies,omitempty"`
	// Generated is a record of the keys in the generate field that have had a value. The operator never generates a new value
	// for a key that is recorded here.
	// +optional
	Generated []GeneratedStatus `json:"generated,omitempty"`
	// StaticRoles holds the rotation details of each source that is a static role, keyed by the source's path. In the target
	// Secret, a static role's ttl does not count down: the value stays the same until the next rotation.
	// +optional
	StaticRoles map[string]VaultStaticCredsMetaData `json:"staticRoles,omitempty"`
}

// GeneratedStatus records the secret version from which the keys in the generate field were last synced. It contains no secret values.
type GeneratedStatus struct {
	// Path of the secret, as in `vault kv get`.
	Path string `json:"path"`
	// Keys that had a value.
	Keys []string `json:"keys"`
	// Version of the secret.
	Version int64 `json:"version"`
	// CreatedTime is when that version was created, according to the server. The operator uses this time to detect that the
	// secret was restored or recreated.
	// +optional
	CreatedTime string `json:"createdTime,omitempty"`
}

// Reasons for the Ready condition of a VaultSecret that sets the generate field.
const (
	ReasonGenerateRefused = "GenerateRefused" // a key is missing, but may once have had a value, so no new value is generated
	ReasonValueConflict   = "ValueConflict"   // a sync would overwrite a password in the target that might be the only copy
)

// VaultSecret copies a secret from the server into a Kubernetes Secret, and keeps the Kubernetes Secret in sync.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vsec,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.secretVersion`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Next sync",type=string,JSONPath=`.status.nextSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.target.name`,priority=1
// +kubebuilder:printcolumn:name="Path",type=string,JSONPath=`.spec.source.kv.path`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultSecret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultSecretSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultSecretStatus `json:"status,omitempty"`
}

// VaultSecretList is a list of VaultSecret.
//
// +kubebuilder:object:root=true
type VaultSecretList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultSecret `json:"items"`
}
