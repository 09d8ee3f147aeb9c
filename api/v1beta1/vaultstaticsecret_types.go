package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultStaticSecretSpec specifies which KV secret to read and which Secret to write it to.
type VaultStaticSecretSpec struct {
	// VaultAuthRef names a VaultAuth in this namespace. Use NAMESPACE/NAME for a VaultAuth in another namespace; that VaultAuth
	// must allow this namespace. Default: the VaultAuth named "default" in the operator's namespace.
	// +optional
	VaultAuthRef string `json:"vaultAuthRef,omitempty"`
	// Namespace in which the engine is mounted on the server. Default: the namespace set in the VaultAuth.
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Mount of the engine.
	// +kubebuilder:validation:MinLength=1
	Mount string `json:"mount"`
	// Path of the secret within the engine.
	// +kubebuilder:validation:MinLength=1
	Path string `json:"path"`
	// Version of the secret to read. It applies only to kv-v2. Default: the latest.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Version int `json:"version,omitempty"`
	// Type of the engine.
	// +kubebuilder:validation:Enum=kv-v1;kv-v2
	Type string `json:"type"`
	// RefreshAfter is the interval between reads of the source, such as 30s, 1m or 24h. Default: 1m. The default rises to 1h as
	// long as the operator receives an event from the server for every change.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(s|m|h))$`
	RefreshAfter string `json:"refreshAfter,omitempty"`
	// HMACSecretData stores an HMAC of the data in the status, to detect changes on the server and drift in the destination
	// Secret. If hmacSecretData is false, workloads are not restarted.
	// +optional
	// +kubebuilder:default=true
	HMACSecretData *bool `json:"hmacSecretData,omitempty"`
	// RolloutRestartTargets lists the workloads to restart when the data changes.
	// +optional
	RolloutRestartTargets []RolloutRestartTarget `json:"rolloutRestartTargets,omitempty"`
	// RestartPolicy controls which workloads are restarted, and when.
	// +optional
	RestartPolicy *RestartPolicy `json:"restartPolicy,omitempty"`
	// Destination is the Secret to write to.
	Destination Destination `json:"destination"`
	// SyncConfig is accepted but has no effect. The operator always subscribes to the server's events if it can.
	// +optional
	SyncConfig *SyncConfig `json:"syncConfig,omitempty"`
}

// VaultStaticSecretStatus reports whether the destination matches the source.
type VaultStaticSecretStatus struct {
	SyncStatus `json:",inline"`
	// LastGeneration is an older name for observedGeneration.
	// +optional
	LastGeneration int64 `json:"lastGeneration,omitempty"`
}

// VaultStaticSecret copies a KV secret into a Kubernetes Secret, and keeps the Kubernetes Secret in sync.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vss,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.secretVersion`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Next sync",type=string,JSONPath=`.status.nextSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.destination.name`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultStaticSecret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultStaticSecretSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultStaticSecretStatus `json:"status,omitempty"`
}

// VaultStaticSecretList is a list of VaultStaticSecret.
//
// +kubebuilder:object:root=true
type VaultStaticSecretList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultStaticSecret `json:"items"`
}
