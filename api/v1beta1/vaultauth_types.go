package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// The auth methods. MethodAWS and MethodGCP are accepted by the schema, but fail with MethodNotSupported.
const (
	MethodKubernetes = "kubernetes" // a short-lived token of a service account
	MethodJWT        = "jwt"        // a service account token, or a token stored in a Secret
	MethodAppRole    = "appRole"    // a role ID, and a secret ID stored in a Secret
	MethodAWS        = "aws"
	MethodGCP        = "gcp"
)

// VaultAuthSpec specifies how to log in. If vaultAuthGlobalRef is set, omitted fields are inherited from that
// VaultAuthGlobal.
type VaultAuthSpec struct {
	// VaultConnectionRef names a VaultConnection in this namespace. Use NAMESPACE/NAME for a VaultConnection in another
	// namespace; that VaultConnection must allow this VaultAuth's namespace. Default: the VaultAuthGlobal's connection, or
	// else the VaultConnection named "default" in the operator's namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	VaultConnectionRef string `json:"vaultConnectionRef,omitempty"`
	// VaultAuthGlobalRef names a VaultAuthGlobal to inherit from.
	// +optional
	VaultAuthGlobalRef *VaultAuthGlobalRef `json:"vaultAuthGlobalRef,omitempty"`
	// Method is the auth method. Default: the VaultAuthGlobal's defaultAuthMethod, or else kubernetes. The schema accepts aws
	// and gcp, but the operator reports them as MethodNotSupported.
	// +optional
	// +kubebuilder:validation:Enum=kubernetes;jwt;appRole;aws;gcp
	Method string `json:"method,omitempty"`
	// Mount is the path of the auth method on the server. Default: the VaultAuthGlobal's mount, or else the name of the method.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Mount string `json:"mount,omitempty"`
	// Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Namespace string `json:"namespace,omitempty"`
	// Params are additional parameters for the login request.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Params map[string]string `json:"params,omitempty"`
	// Headers are sent with every request, in addition to the VaultConnection's headers.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Headers map[string]string `json:"headers,omitempty"`
	// AllowedNamespaces lists the Kubernetes namespaces whose resources may use this VaultAuth; "*" allows all. Those resources
	// refer to it as NAMESPACE/NAME. The VaultAuth's own namespace and the operator's namespace are always allowed.
	// +optional
	// +kubebuilder:validation:MaxItems=256
	AllowedNamespaces []string `json:"allowedNamespaces,omitempty"`
	// Kubernetes holds the settings for the kubernetes auth method.
	// +optional
	Kubernetes *KubernetesAuth `json:"kubernetes,omitempty"`
	// JWT holds the settings for the jwt auth method.
	// +optional
	JWT *JWTAuth `json:"jwt,omitempty"`
	// AppRole holds the settings for the appRole auth method.
	// +optional
	AppRole *AppRoleAuth `json:"appRole,omitempty"`
	// AWS holds the settings for the aws auth method, which this operator does not support.
	// +optional
	AWS *AWSAuth `json:"aws,omitempty"`
	// GCP holds the settings for the gcp auth method, which this operator does not support.
	// +optional
	GCP *GCPAuth `json:"gcp,omitempty"`
	// StorageEncryption is accepted but has no effect, because this operator keeps tokens only in memory.
	// +optional
	StorageEncryption *StorageEncryption `json:"storageEncryption,omitempty"`
}

// KubernetesAuth logs in with a short-lived service account token.
type KubernetesAuth struct {
	// Role is the auth method's role to log in with.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Role string `json:"role,omitempty"`
	// ServiceAccount to log in as, in the namespace of the resource that uses this VaultAuth. Default: the service account named
	// default.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Audiences of the token. Default: the audience of the Kubernetes API server.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	Audiences []string `json:"audiences,omitempty"`
	// TokenExpirationSeconds is the lifetime of the service account token. The token is used for only one login. Default: 600.
	// +optional
	// +kubebuilder:validation:Minimum=600
	TokenExpirationSeconds int64 `json:"tokenExpirationSeconds,omitempty"`
}

// JWTAuth logs in with a service account token, or with a token stored in a Secret.
type JWTAuth struct {
	// Role is the auth method's role to log in with.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	Role string `json:"role,omitempty"`
	// SecretRef names a Secret that contains the token under the key jwt. The Secret must be in the namespace of the resource
	// that uses this VaultAuth.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	SecretRef string `json:"secretRef,omitempty"`
	// ServiceAccount to log in as, in the namespace of the resource that uses this VaultAuth. This field applies only if
	// secretRef is empty. Default: the service account named default.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Audiences of the service account token. Default: the audience of the Kubernetes API server.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	Audiences []string `json:"audiences,omitempty"`
	// TokenExpirationSeconds is the lifetime of the service account token. Default: 600.
	// +optional
	// +kubebuilder:validation:Minimum=600
	TokenExpirationSeconds int64 `json:"tokenExpirationSeconds,omitempty"`
}

// AppRoleAuth logs in with a role ID and a secret ID.
type AppRoleAuth struct {
	// RoleID is the role ID to log in with.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	RoleID string `json:"roleId,omitempty"`
	// SecretIDPath is not supported, and the status reports an error if it is set. This operator does not read files from paths
	// given in a resource. Store the secret ID in a Secret and set secretRef instead.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	SecretIDPath string `json:"secretIDPath,omitempty"`
	// SecretRef names a Secret that contains the secret ID under the key "id". The Secret must be in the namespace of the resource
	// that uses this VaultAuth. If secretRef is empty, no secret ID is sent.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	SecretRef string `json:"secretRef,omitempty"`
}

// AWSAuth is accepted so that existing manifests can be applied. A login with this method fails with the reason
// MethodNotSupported.
type AWSAuth struct {
	// +optional
	Role string `json:"role,omitempty"`
	// +optional
	Region string `json:"region,omitempty"`
	// +optional
	HeaderValue string `json:"headerValue,omitempty"`
	// +optional
	SessionName string `json:"sessionName,omitempty"`
	// +optional
	STSEndpoint string `json:"stsEndpoint,omitempty"`
	// +optional
	IAMEndpoint string `json:"iamEndpoint,omitempty"`
	// +optional
	SecretRef string `json:"secretRef,omitempty"`
	// +optional
	IRSAServiceAccount string `json:"irsaServiceAccount,omitempty"`
}

// GCPAuth is accepted so that existing manifests can be applied. A login with this method fails with the reason
// MethodNotSupported.
type GCPAuth struct {
	// +optional
	Role string `json:"role,omitempty"`
	// +optional
	WorkloadIdentityServiceAccount string `json:"workloadIdentityServiceAccount,omitempty"`
	// +optional
	Region string `json:"region,omitempty"`
	// +optional
	ClusterName string `json:"clusterName,omitempty"`
	// +optional
	ProjectID string `json:"projectID,omitempty"`
}

// StorageEncryption is accepted but has no effect, because tokens are kept only in memory.
type StorageEncryption struct {
	// +optional
	Mount string `json:"mount,omitempty"`
	// +optional
	KeyName string `json:"keyName,omitempty"`
}

// VaultAuthStatus reports whether the login works.
type VaultAuthStatus struct {
	Status `json:",inline"`
}

// VaultAuth defines how other resources log in to a server.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=va,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Method",type=string,JSONPath=`.spec.method`
// +kubebuilder:printcolumn:name="Role",type=string,JSONPath=`.spec.kubernetes.role`
// +kubebuilder:printcolumn:name="Connection",type=string,JSONPath=`.spec.vaultConnectionRef`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type VaultAuth struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +optional
	Spec VaultAuthSpec `json:"spec,omitempty"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultAuthStatus `json:"status,omitempty"`
}

// VaultAuthList is a list of VaultAuth.
//
// +kubebuilder:object:root=true
type VaultAuthList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultAuth `json:"items"`
}
