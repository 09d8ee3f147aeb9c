package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultPolicySpec describes one ACL policy.
//
// +kubebuilder:validation:XValidation:rule="has(self.rules) != has(self.hcl)",message="set either rules or hcl"
// +kubebuilder:validation:XValidation:rule="has(self.name) ? has(oldSelf.name) && self.name == oldSelf.name : !has(oldSelf.name)",message="name cannot be changed: create another resource instead"
type VaultPolicySpec struct {
	ManagedSpec `json:",inline"`
	// Name of the policy on the server. Default: the name of the resource. This field cannot be changed.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Name string `json:"name,omitempty"`
	// Rules of the policy. Set either rules or hcl.
	// +optional
	// +kubebuilder:validation:MinItems=1
	Rules []PolicyRule `json:"rules,omitempty"`
	// HCL is the text of the policy. Set either rules or hcl.
	// +optional
	// +kubebuilder:validation:MinLength=1
	HCL string `json:"hcl,omitempty"`
}

// PolicyRule is one path block of a policy.
type PolicyRule struct {
	// Path is the API path that the rule applies to. The path can contain policy wildcards and templates. For KV version 2, the
	// API paths of secrets begin with MOUNT/data/.
	// +kubebuilder:validation:MinLength=1
	Path string `json:"path"`
	// Capabilities on the path, such as read, list or deny.
	// +kubebuilder:validation:MinItems=1
	Capabilities []string `json:"capabilities"`
	// RequiredParameters lists the parameters that a request to the path must contain.
	// +optional
	RequiredParameters []string `json:"requiredParameters,omitempty"`
	// AllowedParameters are the only parameters that a request may have.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	AllowedParameters []PolicyParameter `json:"allowedParameters,omitempty"`
	// DeniedParameters lists the parameters that a request to the path must not contain.
	// +optional
	// +listType=map
	// +listMapKey=name
	DeniedParameters []PolicyParameter `json:"deniedParameters,omitempty"`
}

// PolicyParameter is a parameter that a rule allows or denies. Parameters are a list instead of a map, because Kubernetes
// silently drops map keys that have no value.
type PolicyParameter struct {
	// Name of the parameter.
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`
	// Values lists which values of the parameter are allowed or denied. Default: all values.
	// +optional
	Values []string `json:"values,omitempty"`
}

// VaultPolicy manages one ACL policy on the server.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vpol,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Path",type=string,JSONPath=`.status.claim.path`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultPolicySpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status ManagedStatus `json:"status,omitempty"`
}

// CommonStatus returns the part of the status that all kinds share.
func (p *VaultPolicy) CommonStatus() *Status { return &p.Status.Status }

// Managed returns the parts that VaultPolicy, VaultAuthRole and VaultConfig share.
func (p *VaultPolicy) Managed() (*ManagedSpec, *ManagedStatus) { return &p.Spec.ManagedSpec, &p.Status }

// VaultPolicyList is a list of VaultPolicy.
//
// +kubebuilder:object:root=true
type VaultPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultPolicy `json:"items"`
}
