package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VaultDynamicSecretSpec specifies which dynamic credentials to request and which Secret to write them to.
type VaultDynamicSecretSpec struct {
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
	// RequestHTTPMethod is the HTTP method used to request credentials. Default: GET, or PUT if params is set.
	// +optional
	// +kubebuilder:validation:Enum=GET;POST;PUT
	RequestHTTPMethod string `json:"requestHTTPMethod,omitempty"`
	// Path of the credentials within the engine, such as creds/app.
	// +kubebuilder:validation:MinLength=1
	Path string `json:"path"`
	// Params are sent with the request. If params is set, the HTTP method is always PUT.
	// +optional
	Params map[string]string `json:"params,omitempty"`
	// RenewalPercent is the percentage of the lease duration after which the lease is renewed. The operator adds a small random
	// delay.
	// +optional
	// +kubebuilder:default=67
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=90
	RenewalPercent *int `json:"renewalPercent,omitempty"`
	// Revoke the lease when the resource is deleted.
	// +optional
	Revoke bool `json:"revoke,omitempty"`
	// AllowStaticCreds is for credentials that the server rotates automatically (static-creds). The server reports when the next
	// rotation is due, and the operator reads the credentials again at that time.
	// +optional
	AllowStaticCreds bool `json:"allowStaticCreds,omitempty"`
	// RolloutRestartTargets lists the workloads to restart when the data changes.
	// +optional
	RolloutRestartTargets []RolloutRestartTarget `json:"rolloutRestartTargets,omitempty"`
	// RestartPolicy controls which workloads are restarted, and when.
	// +optional
	RestartPolicy *RestartPolicy `json:"restartPolicy,omitempty"`
	// Destination is the Secret to write to.
	Destination Destination `json:"destination"`
	// RefreshAfter is the interval between reads of credentials that have no lease. For credentials with a lease, the lease
	// duration determines the schedule instead.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(s|m|h))$`
	RefreshAfter string `json:"refreshAfter,omitempty"`
}

// VaultSecretLease describes a lease on the server. All fields are optional, because a status patch contains only changed
// fields.
type VaultSecretLease struct {
	// ID of the lease.
	// +optional
	ID string `json:"id"`
	// LeaseDuration is the duration that the server last granted for the lease, in seconds.
	// +optional
	LeaseDuration int `json:"duration"`
	// Renewable reports whether the lease can be renewed.
	// +optional
	Renewable bool `json:"renewable"`
	// RequestID identifies the request that created the lease.
	// +optional
	RequestID string `json:"requestID"`
}

// VaultClientMeta identifies a login. It does not contain the token.
type VaultClientMeta struct {
	// CacheKey is unused. It exists for compatibility with older manifests.
	// +optional
	CacheKey string `json:"cacheKey,omitempty"`
	// ID changes when the operator logs in again. A new ID means that the previous token's leases have expired or will expire
	// soon.
	// +optional
	ID string `json:"id,omitempty"`
	// Accessor is the token accessor. After a restart, the operator uses the accessor to renew the token. The accessor by
	// itself grants no access.
	// +optional
	Accessor string `json:"accessor,omitempty"`
}

// VaultStaticCredsMetaData describes the rotation of static credentials, as reported by the server.
type VaultStaticCredsMetaData struct {
	// LastVaultRotation is the time of the last rotation, in Unix seconds.
	// +optional
	LastVaultRotation int64 `json:"lastVaultRotation"`
	// RotationPeriod in seconds.
	// +optional
	RotationPeriod int64 `json:"rotationPeriod,omitempty"`
	// RotationSchedule is a cron expression.
	// +optional
	RotationSchedule string `json:"rotationSchedule,omitempty"`
	// TTL is the time until the next rotation, in seconds, counted from when the operator read the credentials.
	// +optional
	TTL int64 `json:"ttl"`
}

// VaultDynamicSecretStatus reports whether the destination contains valid credentials.
type VaultDynamicSecretStatus struct {
	SyncStatus `json:",inline"`
	// LastGeneration is an older name for observedGeneration.
	// +optional
	LastGeneration int64 `json:"lastGeneration,omitempty"`
	// LastRenewalTime is when the lease was issued or last renewed, in Unix seconds.
	// +optional
	LastRenewalTime int64 `json:"lastRenewalTime,omitempty"`
	// SecretLease is the lease of the credentials in the destination.
	// +optional
	SecretLease VaultSecretLease `json:"secretLease,omitempty"`
	// VaultClientMeta identifies the login that owns the lease.
	// +optional
	VaultClientMeta VaultClientMeta `json:"vaultClientMeta,omitempty"`
	// MadeLease is a lease whose credentials have not been written to the destination yet. If the credentials are never written,
	// the lease is revoked.
	// +optional
	MadeLease string `json:"madeLease,omitempty"`
	// FormerLeases are leases that newer leases have replaced. The operator lets the replaced leases expire. If spec.revoke is
	// set, the operator revokes them when the resource is deleted.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	FormerLeases []string `json:"formerLeases,omitempty"`
	// StaticCredsMetaData is set when allowStaticCreds is true.
	// +optional
	StaticCredsMetaData VaultStaticCredsMetaData `json:"staticCredsMetaData,omitempty"`
}

// VaultDynamicSecret syncs dynamic credentials into a Kubernetes Secret, renews their lease, and replaces the credentials
// before they expire.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=vds,categories=vault
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.status`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.secretLease.id`
// +kubebuilder:printcolumn:name="Last sync",type=date,JSONPath=`.status.lastSyncTime`
// +kubebuilder:printcolumn:name="Next sync",type=string,JSONPath=`.status.nextSyncTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.destination.name`,priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type VaultDynamicSecret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec VaultDynamicSecretSpec `json:"spec"`
	// +kubebuilder:default={observedGeneration:-1}
	Status VaultDynamicSecretStatus `json:"status,omitempty"`
}

// VaultDynamicSecretList is a list of VaultDynamicSecret.
//
// +kubebuilder:object:root=true
type VaultDynamicSecretList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []VaultDynamicSecret `json:"items"`
}
