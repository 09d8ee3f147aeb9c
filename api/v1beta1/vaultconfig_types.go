package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// VaultConfigSpec describes one API path on the server. The path must support both writes and reads.
type VaultConfigSpec struct {
	ManagedSpec `json:",inline"`
	// Path is the API path on the server, such as sys/mounts/secret or pki/roles/web. Omit the /v1/ prefix. This field cannot
	// be changed.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="path cannot be changed: create another resource instead"
	Path string `json:"path"`
	// Data contains the parameters to write, named as in the server's API.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	Data *runtime.RawExtension `json:"data,omitempty"`
	// SecretData lists parameters whose values come from Secrets in this namespace.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	SecretData []SecretField `json:"secretData,omitempty"`
}

// VaultConfig manages one path on the server, such as a mount, an auth method's configuration or a PKI role.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vconf,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Path",type=string,JSONPath=`.status.claim.path`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultConfig struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultConfigSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status ManagedStatus `json:"status,omitempty"`
}

// CommonStatus returns the part of the status that all kinds share.
func (c *VaultConfig) CommonStatus() *Status { return &c.Status.Status }

// Managed returns the parts that VaultPolicy, VaultAuthRole and VaultConfig share.
func (c *VaultConfig) Managed() (*ManagedSpec, *ManagedStatus) { return &c.Spec.ManagedSpec, &c.Status }

// VaultConfigList is a list of VaultConfig.
//
// +kubebuilder:object:root=true
type VaultConfigList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultConfig `json:"items"`
}
