package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultPushSecretSpec specifies which Secret to write to the server, at which path, and whether to overwrite existing data.
//
// +kubebuilder:validation:XValidation:rule="self.type != 'kv-v1' || (has(self.overwrite) && self.overwrite)",message="KV v1 cannot record who owns a path: set overwrite: true to confirm that only this resource writes it"
type VaultPushSecretSpec struct {
	// VaultAuthRef names a VaultAuth in this namespace. Use NAMESPACE/NAME for a VaultAuth in another namespace; that VaultAuth
	// must allow this namespace. Default: the VaultAuth named "default" in the operator's namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	VaultAuthRef string `json:"vaultAuthRef,omitempty"`
	// ServiceAccount in this namespace to log in as. Default: the service account set in the VaultAuth, or else the service
	// account named default.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace. Default: the namespace set in the
	// VaultAuth.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Namespace string `json:"namespace,omitempty"`
	// SecretRef names the Secret to push. The Secret must be in the same Kubernetes namespace as this resource.
	SecretRef PushedSecretRef `json:"secretRef"`
	// Mount of the KV engine.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Mount string `json:"mount"`
	// Type is the version of the KV engine.
	// +optional
	// +kubebuilder:default=kv-v2
	// +kubebuilder:validation:Enum=kv-v1;kv-v2
	Type string `json:"type,omitempty"`
	// Path of the secret in the engine, without data/. This resource manages all keys of that secret.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Path string `json:"path"`
	// Includes lists regular expressions. If the list is not empty, a key of the Secret is pushed only if it matches one of
	// them. Keys are matched before the rewrite rules rename them.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Includes []string `json:"includes,omitempty"`
	// Excludes lists regular expressions. A key of the Secret is not pushed if it matches one of them. Keys are matched before
	// the rewrite rules rename them.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Excludes []string `json:"excludes,omitempty"`
	// Rewrite renames keys. The rules are applied in order.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	Rewrite []KeyRewrite `json:"rewrite,omitempty"`
	// Encoding of the values on the server: Text, or Base64 for binary values. Default: Text.
	// +optional
	// +kubebuilder:validation:Enum=Text;Base64
	Encoding string `json:"encoding,omitempty"`
	// RefreshAfter specifies how often the operator checks the secret on the server. The interval has 10% jitter. The minimum is
	// 1s. Default: 1m. The default rises to 1h as long as the operator receives an event from the server for every change.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	RefreshAfter string `json:"refreshAfter,omitempty"`
	// Overwrite lets this resource take over a secret that someone else wrote at the path. If overwrite is false, that secret is
	// left unchanged.
	// +optional
	Overwrite bool `json:"overwrite,omitempty"`
	// DriftPolicy specifies what happens when someone else writes to the path. With Restore, the operator writes the Secret's
	// values again. With Report, the operator leaves the changed values on the server and reports the drift in the status.
	// Default: Restore.
	// +optional
	// +kubebuilder:validation:Enum=Restore;Report
	DriftPolicy string `json:"driftPolicy,omitempty"`
	// DeletionPolicy specifies what happens to the secret on the server when this resource is deleted. In KV v2, Delete
	// soft-deletes only the latest version, which you can undelete. Default: Retain.
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
}

// PushedSecretRef names a Secret in the resource's namespace.
type PushedSecretRef struct {
	// Name of the Secret.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name"`
}

// Values for the DriftPolicy, Encoding and Type fields of VaultPushSecretSpec.
const (
	DriftReport    = "Report"
	EncodingBase64 = "Base64"
	EngineKVv1     = "kv-v1"
)

// Additional reasons for the Ready condition of a VaultPushSecret.
const (
	ReasonSourceNotFound = "SourceNotFound" // there is no Secret to push, or the filters select none of its keys
	ReasonDrift          = "Drift"          // someone else wrote to the path, and driftPolicy is Report
)

// VaultPushSecretStatus reports whether the secret on the server matches the Kubernetes Secret.
type VaultPushSecretStatus struct {
	SyncStatus `json:",inline"`
	// SourceResourceVersion is the resourceVersion that the Secret had at the last push.
	// +optional
	SourceResourceVersion string `json:"sourceResourceVersion,omitempty"`
	// Pushed is the location that this resource pushes to. It is recorded before the first write.
	// +optional
	Pushed *PushedPlace `json:"pushed,omitempty"`
	// Former lists the locations that this resource pushed to earlier. A location stays in this list until the operator has
	// applied deletionPolicy to it. The operator retries if the server is sealed or unreachable. If the request is refused for
	// any other reason, the operator removes the location from the list and records a warning event.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	Former []PushedPlace `json:"former,omitempty"`
}

// PushedPlace records a location on a server, and the login settings for pushing to that location.
type PushedPlace struct {
	// Address of the server.
	Address string `json:"address"`
	// +optional
	VaultAuthRef string `json:"vaultAuthRef,omitempty"`
	// +optional
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// +optional
	Namespace string `json:"namespace,omitempty"`
	Mount     string `json:"mount"`
	// +optional
	Type string `json:"type,omitempty"`
	Path string `json:"path"`
	// Claim is set just before the operator's first write to this location. Its value is an HMAC-SHA-256 of the data to be written.
	// The HMAC key is stored on the server, in the secret's custom_metadata. Claim is empty if no first write is pending.
	// +optional
	Claim string `json:"claim,omitempty"`
}

// VaultPushSecret writes a Kubernetes Secret to the server, and keeps the server's copy in sync.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vpush,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.secretVersion`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Next sync",type=string,JSONPath=`.status.nextSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Secret",type=string,JSONPath=`.spec.secretRef.name`,priority=1
// +kubebuilder:printcolumn:name="Path",type=string,JSONPath=`.status.sourcePath`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultPushSecret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultPushSecretSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultPushSecretStatus `json:"status,omitempty"`
}

// CommonStatus returns the part of the status that all kinds share.
func (p *VaultPushSecret) CommonStatus() *Status { return &p.Status.Status }

// VaultPushSecretList is a list of VaultPushSecret.
//
// +kubebuilder:object:root=true
type VaultPushSecretList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultPushSecret `json:"items"`
}
