package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// VaultAuthRoleSpec describes one role of an auth method. Parameters that the spec omits are reset to their defaults.
//
// +kubebuilder:validation:XValidation:rule="has(self.name) ? has(oldSelf.name) && self.name == oldSelf.name : !has(oldSelf.name)",message="name cannot be changed: create another resource instead"
// +kubebuilder:validation:XValidation:rule="has(self.mount) ? has(oldSelf.mount) && self.mount == oldSelf.mount : !has(oldSelf.mount)",message="mount cannot be changed: create another resource instead"
// +kubebuilder:validation:XValidation:rule="has(self.method) ? has(oldSelf.method) && self.method == oldSelf.method : !has(oldSelf.method)",message="method cannot be changed: create another resource instead"
type VaultAuthRoleSpec struct {
	ManagedSpec `json:",inline"`
	// Name of the role on the server. Default: the name of the resource. This field cannot be changed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Name string `json:"name,omitempty"`
	// Method is the type of the auth method, such as jwt, approle or cert. Default: kubernetes. This field cannot be changed.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Method string `json:"method,omitempty"`
	// Mount of the auth method, without auth/. Default: the name of the method. This field cannot be changed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Mount string `json:"mount,omitempty"`
	// Policies to attach to the tokens that this role issues.
	// +optional
	Policies []string `json:"policies,omitempty"`
	// TTL of the role's tokens, such as 24h. Default: the mount's default TTL.
	// +optional
	TTL string `json:"ttl,omitempty"`
	// ServiceAccounts lists the service accounts that may log in. Use this field with the kubernetes auth method.
	// +optional
	ServiceAccounts []string `json:"serviceAccounts,omitempty"`
	// ServiceAccountNamespaces are the Kubernetes namespaces of the accounts in serviceAccounts. Default: the namespace of the
	// resource.
	// +optional
	ServiceAccountNamespaces []string `json:"serviceAccountNamespaces,omitempty"`
	// Data contains additional parameters of the role, named as in the server's API.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	Data *runtime.RawExtension `json:"data,omitempty"`
	// SecretData lists parameters whose values come from Secrets in this namespace.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	SecretData []SecretField `json:"secretData,omitempty"`
}

// VaultAuthRole manages one role of an auth method on the server.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vrole,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Path",type=string,JSONPath=`.status.claim.path`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultAuthRole struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultAuthRoleSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status ManagedStatus `json:"status,omitempty"`
}

// CommonStatus returns the part of the status that all kinds share.
func (r *VaultAuthRole) CommonStatus() *Status { return &r.Status.Status }

// Managed returns the parts that VaultPolicy, VaultAuthRole and VaultConfig share.
func (r *VaultAuthRole) Managed() (*ManagedSpec, *ManagedStatus) {
	return &r.Spec.ManagedSpec, &r.Status
}

// VaultAuthRoleList is a list of VaultAuthRole.
//
// +kubebuilder:object:root=true
type VaultAuthRoleList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultAuthRole `json:"items"`
}
