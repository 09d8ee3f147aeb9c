package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// SecretTransformationSpec holds templates and filters that several resources share.
type SecretTransformationSpec struct {
	// Templates maps keys of the Secret to templates.
	// +optional
	// +kubebuilder:validation:MaxProperties=512
	Templates map[string]Template `json:"templates,omitempty"`
	// SourceTemplates are helper templates that other templates can call. They do not produce keys.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	SourceTemplates []SourceTemplate `json:"sourceTemplates,omitempty"`
	// Includes lists regular expressions. If the list is not empty, a source key is kept only if it matches one of them.
	// +optional
	// +kubebuilder:validation:MaxItems=128
	Includes []string `json:"includes,omitempty"`
	// Excludes lists regular expressions. A source key is dropped if it matches one of them.
	// +optional
	// +kubebuilder:validation:MaxItems=128
	Excludes []string `json:"excludes,omitempty"`
	// AllowedNamespaces lists the namespaces whose resources may refer to this SecretTransformation; "*" allows all. Default:
	// only the SecretTransformation's own namespace.
	// +optional
	AllowedNamespaces []string `json:"allowedNamespaces,omitempty"`
}

// SourceTemplate is a helper template, which can contain {{ define }} blocks.
type SourceTemplate struct {
	// Name of the template. Other templates call it with {{ template "NAME" . }}.
	// +optional
	Name string `json:"name,omitempty"`
	// Text of the template.
	Text string `json:"text"`
}

// SecretTransformationStatus reports whether all templates and filters are valid.
type SecretTransformationStatus struct {
	Status `json:",inline"`
}

// SecretTransformation holds templates and filters that several resources share.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type SecretTransformation struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec SecretTransformationSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status SecretTransformationStatus `json:"status,omitempty"`
}

// SecretTransformationList is a list of SecretTransformation.
//
// +kubebuilder:object:root=true
type SecretTransformationList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []SecretTransformation `json:"items"`
}
