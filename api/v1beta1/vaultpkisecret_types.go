package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultPKISecretSpec specifies which certificate to request from a PKI engine and which Secret to write it to.
type VaultPKISecretSpec struct {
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
	// Role is the PKI role that issues the certificate.
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role"`
	// Revoke the certificate when the resource is deleted.
	// +optional
	Revoke bool `json:"revoke,omitempty"`
	// Clear removes the Secret's data when the resource is deleted. This field has no effect if the Secret is deleted together
	// with the resource.
	// +optional
	Clear bool `json:"clear,omitempty"`
	// ExpiryOffset is the remaining lifetime at which the operator replaces the certificate. Default: a tenth of the
	// certificate's total lifetime.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(s|m|h))$`
	ExpiryOffset string `json:"expiryOffset,omitempty"`
	// IssuerRef is the ID or name of the issuer, or "default" for the default issuer.
	// +optional
	IssuerRef string `json:"issuerRef,omitempty"`
	// RolloutRestartTargets lists the workloads to restart when the data changes.
	// +optional
	RolloutRestartTargets []RolloutRestartTarget `json:"rolloutRestartTargets,omitempty"`
	// RestartPolicy controls which workloads are restarted, and when.
	// +optional
	RestartPolicy *RestartPolicy `json:"restartPolicy,omitempty"`
	// Destination is the Secret to write to. A Secret of type kubernetes.io/tls contains tls.key and tls.crt. The tls.crt entry
	// holds the certificate and its chain.
	Destination Destination `json:"destination"`
	// CommonName of the certificate.
	// +optional
	CommonName string `json:"commonName,omitempty"`
	// AltNames are the DNS names and email addresses to request as subject alternative names.
	// +optional
	AltNames []string `json:"altNames,omitempty"`
	// IPSans are the IP addresses to request as subject alternative names.
	// +optional
	IPSans []string `json:"ipSans,omitempty"`
	// URISans are the URIs to request as subject alternative names.
	// +optional
	URISans []string `json:"uriSans,omitempty"`
	// OtherSans are custom subject alternative names, in the form OID;TYPE:VALUE.
	// +optional
	OtherSans []string `json:"otherSans,omitempty"`
	// UserIDs are added to the subject (OID 0.9.2342.19200300.100.1.1).
	// +optional
	UserIDs []string `json:"userIDs,omitempty"`
	// TTL of the certificate. Default: the role's TTL.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(s|m|h|d))$`
	TTL string `json:"ttl,omitempty"`
	// Format of the certificate: pem, der or pem_bundle. Default: pem.
	// +optional
	// +kubebuilder:validation:Enum=pem;der;pem_bundle;""
	Format string `json:"format,omitempty"`
	// PrivateKeyFormat is der or pkcs8. Default: der.
	// +optional
	PrivateKeyFormat string `json:"privateKeyFormat,omitempty"`
	// NotAfter is the expiry time of the certificate, as YYYY-MM-ddTHH:MM:SSZ.
	// +optional
	NotAfter string `json:"notAfter,omitempty"`
	// ExcludeCNFromSans leaves the common name out of the alternative names.
	// +optional
	ExcludeCNFromSans bool `json:"excludeCNFromSans,omitempty"`
}

// VaultPKISecretStatus reports whether the destination contains a certificate that is not about to expire.
type VaultPKISecretStatus struct {
	SyncStatus `json:",inline"`
	// LastGeneration is an older name for observedGeneration.
	// +optional
	LastGeneration int64 `json:"lastGeneration,omitempty"`
	// SerialNumber of the certificate.
	// +optional
	SerialNumber string `json:"serialNumber,omitempty"`
	// Expiration is when the certificate expires, in Unix seconds.
	// +optional
	Expiration int64 `json:"expiration,omitempty"`
	// LastRotation is when the certificate was issued, in Unix seconds.
	// +optional
	LastRotation int64 `json:"lastRotation,omitempty"`
	// LeaseSerialNumber names the certificate that the lease fields describe.
	// +optional
	LeaseSerialNumber string `json:"leaseSerialNumber,omitempty"`
	// Leased is true if the certificate has a lease, because its role sets generate_lease.
	// +optional
	Leased bool `json:"leased,omitempty"`
	// LeaseDuration is the TTL of the certificate's lease, in seconds.
	// +optional
	LeaseDuration int `json:"leaseDuration,omitempty"`
	// VaultClientMeta identifies the login that owns the lease.
	// +optional
	VaultClientMeta VaultClientMeta `json:"vaultClientMeta,omitzero"`
}

// VaultPKISecret syncs a certificate from a PKI engine into a Kubernetes Secret, and replaces the certificate before it
// expires.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vps,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.serialNumber`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Next sync",type=string,JSONPath=`.status.nextSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.destination.name`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultPKISecret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultPKISecretSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultPKISecretStatus `json:"status,omitempty"`
}

// VaultPKISecretList is a list of VaultPKISecret.
//
// +kubebuilder:object:root=true
type VaultPKISecretList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultPKISecret `json:"items"`
}
