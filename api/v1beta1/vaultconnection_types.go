package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultConnectionSpec specifies the address of a server and its TLS settings.
type VaultConnectionSpec struct {
	// Address of the server: http://HOST:PORT or https://HOST:PORT.
	// +kubebuilder:validation:Pattern=`^https?://[^\s?#@]+$`
	// +kubebuilder:validation:MaxLength=512
	Address string `json:"address"`
	// SkipTLSVerify turns off verification of the server's certificate. Use this field only for tests. It has no effect on http
	// addresses.
	// +optional
	SkipTLSVerify bool `json:"skipTLSVerify,omitempty"`
	// CACertSecretRef names a Secret in this namespace. The Secret's ca.crt key must contain the CA certificates to trust, in
	// PEM.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	CACertSecretRef string `json:"caCertSecretRef,omitempty"`
	// CACertPath is not supported, and the status reports an error if it is set. This operator does not read files from paths
	// given in a resource. Store the certificates in a Secret and set caCertSecretRef instead.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	CACertPath string `json:"caCertPath,omitempty"`
	// TLSServerName is the name to expect in the server's certificate, if that name differs from the host in address.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	TLSServerName string `json:"tlsServerName,omitempty"`
	// Headers are sent with every request. X-Vault-Token and X-Vault-Namespace cannot be set here.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Headers map[string]string `json:"headers,omitempty"`
	// Timeout of each request, at least 100ms. Values above 1m are capped at 1m. Default: 10s.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	Timeout string `json:"timeout,omitempty"`
	// AllowedNamespaces lists the Kubernetes namespaces whose VaultAuths may use this VaultConnection; "*" allows all. Those
	// VaultAuths refer to it as NAMESPACE/NAME. The VaultConnection's own namespace and the operator's namespace are always
	// allowed. If this VaultConnection is named default and is in the operator's namespace, an empty list allows all namespaces.
	// +optional
	// +kubebuilder:validation:MaxItems=256
	AllowedNamespaces []string `json:"allowedNamespaces,omitempty"`
}

// VaultConnectionStatus reports whether the server is reachable.
type VaultConnectionStatus struct {
	Status `json:",inline"`
	// ServerVersion is the version that the server reports.
	// +optional
	ServerVersion string `json:"serverVersion,omitempty"`
}

// VaultConnection defines how to reach a server. VaultAuths can use the VaultConnection if they are in the same namespace,
// or in a namespace listed in allowedNamespaces.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vc,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.spec.address`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.serverVersion`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type VaultConnection struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultConnectionSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultConnectionStatus `json:"status,omitempty"`
}

// VaultConnectionList is a list of VaultConnection.
//
// +kubebuilder:object:root=true
type VaultConnectionList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultConnection `json:"items"`
}
