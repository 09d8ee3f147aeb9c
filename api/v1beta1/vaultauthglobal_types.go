package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Strategies for merging the headers or params of a VaultAuth with those of its VaultAuthGlobal.
const (
	MergeNone    = "none"    // use only the VaultAuth's values (the default)
	MergeUnion   = "union"   // use both; the VaultAuth's values take precedence
	MergeReplace = "replace" // use the first non-empty map: the VaultAuth's, the inherited auth method's, or the global defaults
)

// VaultAuthGlobalRef names the VaultAuthGlobal that a VaultAuth inherits from.
type VaultAuthGlobalRef struct {
	// Name of the VaultAuthGlobal.
	// +optional
	// +kubebuilder:validation:Pattern=`^([a-z0-9.-]{1,253})$`
	Name string `json:"name,omitempty"`
	// Namespace of the VaultAuthGlobal. The VaultAuthGlobal must allow the VaultAuth's namespace. Default: the VaultAuth's
	// namespace.
	// +optional
	// +kubebuilder:validation:Pattern=`^([a-z0-9-]{1,63})$`
	Namespace string `json:"namespace,omitempty"`
	// MergeStrategy specifies how headers and params are merged.
	// +optional
	MergeStrategy *MergeStrategy `json:"mergeStrategy,omitempty"`
	// AllowDefault makes the VaultAuth inherit from the VaultAuthGlobal named "default" when the name field is empty.
	// If the namespace field is set, the operator looks for that VaultAuthGlobal only in that namespace. Otherwise the operator
	// looks in the VaultAuth's namespace and then in the operator's namespace. Requires the operator option
	// --global-vault-auth-options=allow-default-globals.
	// +optional
	AllowDefault *bool `json:"allowDefault,omitempty"`
}

// MergeStrategy specifies how headers and params are merged. The default strategy for both is "none".
type MergeStrategy struct {
	// Headers is the merge strategy for headers: union, replace or none.
	// +optional
	// +kubebuilder:validation:Enum=union;replace;none
	Headers string `json:"headers,omitempty"`
	// Params is the merge strategy for params: union, replace or none.
	// +optional
	// +kubebuilder:validation:Enum=union;replace;none
	Params string `json:"params,omitempty"`
}

// VaultAuthGlobalSpec contains the settings that VaultAuths inherit. A VaultAuth's own settings take precedence over
// inherited settings. Within the VaultAuthGlobal, the settings for a specific auth method take precedence over the defaults.
type VaultAuthGlobalSpec struct {
	// AllowedNamespaces lists the Kubernetes namespaces whose VaultAuths may refer to this VaultAuthGlobal; "*" allows all. The
	// VaultAuthGlobal's own namespace and the operator's namespace are always allowed.
	// +optional
	// +kubebuilder:validation:MaxItems=256
	AllowedNamespaces []string `json:"allowedNamespaces,omitempty"`
	// VaultConnectionRef names a VaultConnection in this namespace. Use NAMESPACE/NAME for a VaultConnection in another
	// namespace. This field applies to VaultAuths that do not name a connection. The VaultConnection must also allow the
	// namespaces of those VaultAuths.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	VaultConnectionRef string `json:"vaultConnectionRef,omitempty"`
	// DefaultVaultNamespace is the default namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	DefaultVaultNamespace string `json:"defaultVaultNamespace,omitempty"`
	// DefaultAuthMethod applies to VaultAuths that do not set a method.
	// +optional
	// +kubebuilder:validation:Enum=kubernetes;jwt;appRole;aws;gcp
	DefaultAuthMethod string `json:"defaultAuthMethod,omitempty"`
	// DefaultMount is the path of the auth method on the server.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	DefaultMount string `json:"defaultMount,omitempty"`
	// Params are sent with login requests. A VaultAuth's mergeStrategy determines whether the VaultAuth inherits these params.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Params map[string]string `json:"params,omitempty"`
	// Headers are sent with requests. A VaultAuth's mergeStrategy determines whether the VaultAuth inherits these headers.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Headers map[string]string `json:"headers,omitempty"`
	// +optional
	Kubernetes *GlobalKubernetesAuth `json:"kubernetes,omitempty"`
	// +optional
	JWT *GlobalJWTAuth `json:"jwt,omitempty"`
	// +optional
	AppRole *GlobalAppRoleAuth `json:"appRole,omitempty"`
	// AWS is accepted, but this operator does not support the aws auth method.
	// +optional
	AWS *GlobalAWSAuth `json:"aws,omitempty"`
	// GCP is accepted, but this operator does not support the gcp auth method.
	// +optional
	GCP *GlobalGCPAuth `json:"gcp,omitempty"`
}

// GlobalAuth contains the settings that a VaultAuthGlobal can set separately for each method.
type GlobalAuth struct {
	// Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Namespace string `json:"namespace,omitempty"`
	// Mount is the path of the auth method on the server.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Mount string `json:"mount,omitempty"`
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Params map[string]string `json:"params,omitempty"`
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Headers map[string]string `json:"headers,omitempty"`
}

// GlobalKubernetesAuth holds the settings that a VaultAuth inherits if its method is kubernetes.
type GlobalKubernetesAuth struct {
	KubernetesAuth `json:",inline"`
	GlobalAuth     `json:",inline"`
}

// GlobalJWTAuth holds the settings that a VaultAuth inherits if its method is jwt.
type GlobalJWTAuth struct {
	JWTAuth    `json:",inline"`
	GlobalAuth `json:",inline"`
}

// GlobalAppRoleAuth holds the settings that a VaultAuth inherits if its method is appRole.
type GlobalAppRoleAuth struct {
	AppRoleAuth `json:",inline"`
	GlobalAuth  `json:",inline"`
}

// GlobalAWSAuth is accepted but unused.
type GlobalAWSAuth struct {
	AWSAuth    `json:",inline"`
	GlobalAuth `json:",inline"`
}

// GlobalGCPAuth is accepted but unused.
type GlobalGCPAuth struct {
	GCPAuth    `json:",inline"`
	GlobalAuth `json:",inline"`
}

// VaultAuthGlobalStatus reports whether the VaultAuthGlobal's own settings are valid. The status does not depend on any
// VaultAuth.
type VaultAuthGlobalStatus struct {
	Status `json:",inline"`
}

// VaultAuthGlobal holds settings that many VaultAuths inherit.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vag,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Method",type=string,JSONPath=`.spec.defaultAuthMethod`
// +kubebuilder:printcolumn:name="Connection",type=string,JSONPath=`.spec.vaultConnectionRef`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type VaultAuthGlobal struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +optional
	Spec VaultAuthGlobalSpec `json:"spec,omitempty"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultAuthGlobalStatus `json:"status,omitempty"`
}

// VaultAuthGlobalList is a list of VaultAuthGlobal.
//
// +kubebuilder:object:root=true
type VaultAuthGlobalList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultAuthGlobal `json:"items"`
}
