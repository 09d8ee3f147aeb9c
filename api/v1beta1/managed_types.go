package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Additional reasons for the Ready condition of a VaultPolicy, VaultAuthRole or VaultConfig.
const (
	ReasonAlreadyExists = "AlreadyExists" // the path exists on the server, and spec.adopt is not set
	ReasonPathConflict  = "PathConflict"  // another resource claims the same path
	ReasonWriteRefused  = "WriteRefused"  // the server refused to write the values in the spec
)

// ManagedSpec contains the fields that VaultPolicy, VaultAuthRole and VaultConfig share.
//
// +kubebuilder:validation:XValidation:rule="has(self.__namespace__) ? has(oldSelf.__namespace__) && self.__namespace__ == oldSelf.__namespace__ : !has(oldSelf.__namespace__)",message="namespace cannot be changed: create another resource instead"
type ManagedSpec struct {
	// VaultAuthRef names a VaultAuth in this namespace. Use NAMESPACE/NAME for a VaultAuth in another namespace; that VaultAuth
	// must allow this namespace. Default: the VaultAuth named "default" in the operator's namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	VaultAuthRef string `json:"vaultAuthRef,omitempty"`
	// Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace. Default: the namespace set in the
	// VaultAuth. This field cannot be changed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Namespace string `json:"namespace,omitempty"`
	// Adopt lets this resource take over a path that already exists on the server. If the path exists and adopt is false, the
	// status is AlreadyExists and nothing is written.
	// +optional
	Adopt bool `json:"adopt,omitempty"`
	// DeletionPolicy specifies whether deleting this resource deletes its path on the server. Default: Delete for policies and
	// roles, Retain for everything else.
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
	// RefreshAfter specifies how often the operator checks the server for changes. The minimum is 1s. Default: 1m.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	RefreshAfter string `json:"refreshAfter,omitempty"`
}

// SecretField is a parameter whose value comes from a Secret.
type SecretField struct {
	// Field is the name of the parameter, such as password.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Field string `json:"field"`
	// SecretKeyRef selects a key of a Secret in this namespace.
	SecretKeyRef SecretKeyRef `json:"secretKeyRef"`
	// CreateOnly makes the operator send the value only when it creates the path on the server. Use createOnly for a password
	// that the server rotates.
	// +optional
	CreateOnly bool `json:"createOnly,omitempty"`
}

// SecretKeyRef selects a key of a Secret in the resource's namespace.
type SecretKeyRef struct {
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name"`
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
}

// ManagedStatus reports whether the server is in sync with the spec of a VaultPolicy, VaultAuthRole or VaultConfig.
type ManagedStatus struct {
	Status `json:",inline"`
	// LastSyncTime is when the server was last known to match the spec. The operator updates this field when it writes to
	// the server, and otherwise every five minutes.
	// +optional
	LastSyncTime *metav1.Time `json:"lastSyncTime,omitempty"`
	// LastSyncRequest is the value that the secrets.hashicorp.com/sync-now annotation had when the operator last acted on it.
	// +optional
	LastSyncRequest string `json:"lastSyncRequest,omitempty"`
	// Claim is the path on the server that this resource manages or wants to manage. The operator logs in for this resource,
	// and sets Claim only if the resulting token is allowed to write to that path.
	// +optional
	Claim *PathClaim `json:"claim,omitempty"`
	// Applied describes the last successful write.
	// +optional
	Applied *AppliedWrite `json:"applied,omitempty"`
}

// PathClaim identifies a path on a server.
type PathClaim struct {
	// Address of the server.
	Address string `json:"address"`
	// ClusterID identifies the server, regardless of which address is used to reach it.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// Namespace on the server.
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Path is the API path on the server, without the /v1/ prefix.
	Path string `json:"path"`
	// Authorized means that the operator has checked that the resource's login may write to the path in this namespace.
	// Resources in other Kubernetes namespaces trust only an authorized claim.
	// +optional
	Authorized bool `json:"authorized,omitempty"`
	// Owned means that this resource created or adopted the path. The operator sets this field before it first writes to the
	// path.
	// +optional
	Owned bool `json:"owned,omitempty"`
	// AccessRule means that the path is a policy or a role. By default, deleting the resource also deletes the policy or role on
	// the server.
	// +optional
	AccessRule bool `json:"accessRule,omitempty"`
}

// AppliedWrite describes a write to the server, so that the operator can detect later changes. The record contains no values
// from Secrets, and no hashes of such values.
type AppliedWrite struct {
	// Generation identifies which generation of the spec was written to the server.
	Generation int64 `json:"generation"`
	// SecretVersions records the UID and resourceVersion of the Secrets that supplied values for the write.
	// +optional
	SecretVersions map[string]string `json:"secretVersions,omitempty"`
	// Fields lists the fields that were set in the spec at the time of the write. A field that is removed from the spec is reset
	// to its default.
	// +optional
	Fields []string `json:"fields,omitempty"`
	// WriteOnlyFields are fields of the spec that the server does not return. The operator cannot detect when these fields
	// change on the server.
	// +optional
	WriteOnlyFields []string `json:"writeOnlyFields,omitempty"`
	// ServerFields tracks fields that the spec omits. It holds a hash of the server's value for each field. No hash is stored
	// for a field that has its default value.
	// +optional
	ServerFields map[string]string `json:"serverFields,omitempty"`
}
