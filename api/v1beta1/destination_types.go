package v1beta1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Destination is the Secret that a VaultStaticSecret, VaultDynamicSecret or VaultPKISecret writes to.
//
// +kubebuilder:validation:XValidation:rule="!has(self.immutable) || !self.immutable || (has(self.create) && self.create)",message="immutable needs create: true"
type Destination struct {
	// Name of the Secret, in the namespace of the resource.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name"`
	// Create makes the operator create and own the Secret. By default, the Secret is then deleted with the resource. If create
	// is false, the Secret must already exist, and only its data is written.
	// +optional
	// +kubebuilder:default=false
	Create bool `json:"create,omitempty"`
	// Overwrite lets the operator take over an existing Secret with the same name, unless that Secret has a controller as its
	// owner. Requires create.
	// +optional
	// +kubebuilder:default=false
	Overwrite bool `json:"overwrite,omitempty"`
	// Labels to set on the Secret. Requires create.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations to set on the Secret. Requires create.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// Type of the Secret. Requires create. Default: Opaque.
	// +optional
	Type corev1.SecretType `json:"type,omitempty"`
	// Transformation applies templates and filters to the data.
	// +optional
	Transformation Transformation `json:"transformation,omitempty"`
	// Immutable marks the Secret as immutable. When the data changes, the Secret is replaced. Requires create.
	// +optional
	Immutable bool `json:"immutable,omitempty"`
	// DeletionPolicy specifies what happens to the Secret when the resource is deleted. Default: Delete.
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
}

// DeletionPolicy specifies what happens to a target when its resource is deleted: Delete or Retain.
//
// +kubebuilder:validation:Enum=Delete;Retain
type DeletionPolicy string

// The deletion policies.
const (
	DeletionDelete DeletionPolicy = "Delete"
	DeletionRetain DeletionPolicy = "Retain"
)

// Transformation defines the data of a Secret. Templates add keys, and filters select keys from the source.
type Transformation struct {
	// Templates maps keys of the Secret to templates. These templates are always rendered, and take precedence over the
	// templates of a SecretTransformation.
	// +optional
	// +kubebuilder:validation:MaxProperties=512
	Templates map[string]Template `json:"templates,omitempty"`
	// TransformationRefs lists SecretTransformations whose templates and filters also apply.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	TransformationRefs []TransformationRef `json:"transformationRefs,omitempty"`
	// Includes are regular expressions. If any are set, only the source keys that match at least one expression are kept.
	// Includes are applied after excludes, and do not affect keys from templates.
	// +optional
	// +kubebuilder:validation:MaxItems=128
	Includes []string `json:"includes,omitempty"`
	// Excludes are regular expressions. A source key is dropped if it matches one of them. Use ".*" to keep only the keys from
	// templates.
	// +optional
	// +kubebuilder:validation:MaxItems=128
	Excludes []string `json:"excludes,omitempty"`
	// ExcludeRaw omits the key _raw, which contains the server's full response.
	// +optional
	ExcludeRaw bool `json:"excludeRaw,omitempty"`
}

// Template is a Go template. Its input has .Secrets, .Metadata, .Labels and .Annotations.
type Template struct {
	// Name of the template. An entry of transformationRefs can select the template by this name.
	// +optional
	Name string `json:"name,omitempty"`
	// Text of the template.
	Text string `json:"text"`
}

// TransformationRef names a SecretTransformation.
type TransformationRef struct {
	// Namespace of the SecretTransformation. Default: the namespace of this resource. A SecretTransformation in another
	// namespace must list this namespace in its spec.allowedNamespaces.
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Name of the SecretTransformation.
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`
	// TemplateRefs selects the templates to use. Default: all.
	// +optional
	TemplateRefs []TemplateRef `json:"templateRefs,omitempty"`
	// IgnoreIncludes ignores the includes of the SecretTransformation.
	// +optional
	IgnoreIncludes bool `json:"ignoreIncludes,omitempty"`
	// IgnoreExcludes ignores the excludes of the SecretTransformation.
	// +optional
	IgnoreExcludes bool `json:"ignoreExcludes,omitempty"`
}

// TemplateRef selects a template of a SecretTransformation.
type TemplateRef struct {
	// Name of the template: either the template's key in spec.templates of the SecretTransformation, or the template's name
	// field.
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`
	// KeyOverride is the Secret key under which the rendered template is stored. Default: the template's key.
	// +optional
	KeyOverride string `json:"keyOverride,omitempty"`
}

// RolloutRestartTarget is a workload to restart when the Secret's data changes. The operator restarts the workload as
// `kubectl rollout restart` does.
//
// +kubebuilder:validation:XValidation:rule="has(self.name) != has(self.selector)",message="set exactly one of name and selector"
type RolloutRestartTarget struct {
	// Kind of the workload.
	// +kubebuilder:validation:Enum=Deployment;DaemonSet;StatefulSet;argo.Rollout
	Kind string `json:"kind"`
	// Name of the workload, in the namespace of the resource.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name,omitempty"`
	// Selector selects workloads of this kind by their labels.
	// +optional
	Selector *metav1.LabelSelector `json:"selector,omitempty"`
}

// RestartPolicy controls when rolloutRestartTargets are restarted.
type RestartPolicy struct {
	// Keys lists the keys of the Secret that trigger a restart when they change. Default: all.
	// +optional
	// +kubebuilder:validation:MaxItems=512
	Keys []string `json:"keys,omitempty"`
	// MinInterval is the minimum time between two restarts. Changes during the interval cause a single restart at the end of the
	// interval.
	// +optional
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(s|m|h))+$`
	MinInterval string `json:"minInterval,omitempty"`
}

// SyncConfig is accepted so that existing manifests can be applied. It has no effect.
type SyncConfig struct {
	// InstantUpdates is accepted but has no effect. The operator always subscribes to the server's events if it can, in addition
	// to polling.
	// +optional
	InstantUpdates bool `json:"instantUpdates,omitempty"`
}

// SyncStatus is the status shared by all kinds that write a Secret. It never contains a secret value.
type SyncStatus struct {
	Status `json:",inline"`
	// LastSyncTime is when the target was last known to match the source. The time is updated after every change. Without a
	// change, it is updated only every five minutes, to reduce load on the API server.
	// +optional
	LastSyncTime *metav1.Time `json:"lastSyncTime,omitempty"`
	// NextSyncTime is when the source will be checked next. It is set only if the next check is more than a minute away.
	// +optional
	NextSyncTime *metav1.Time `json:"nextSyncTime,omitempty"`
	// Updates shows how changes are detected: Events (immediately) or Polling. Polling is used if the login is not allowed to
	// subscribe to events, or if the server does not support events.
	// +optional
	Updates string `json:"updates,omitempty"`
	// SecretVersion is the version of the secret in the target. It is empty if the engine has no versions.
	// +optional
	SecretVersion string `json:"secretVersion,omitempty"`
	// SourcePath is the API path that the operator read on the server, such as secret/data/longhorn-r2. For a VaultPushSecret,
	// it is the path that the operator wrote to.
	// +optional
	SourcePath string `json:"sourcePath,omitempty"`
	// SyncedGeneration is the generation of the spec that was last synced to the target.
	// +optional
	SyncedGeneration int64 `json:"syncedGeneration,omitempty"`
	// Targets lists the objects that this resource has written and not yet deleted, as KIND/NAME, such as Secret/app. Each entry
	// stands for the object in the resource's namespace and for its copies in other namespaces. The operator never deletes an
	// object that is not in this list, whatever labels the object has.
	// +optional
	Targets []string `json:"targets,omitempty"`
	// TargetResourceVersion is the resourceVersion of the target after the last sync.
	// +optional
	TargetResourceVersion string `json:"targetResourceVersion,omitempty"`
	// SecretMAC is an HMAC-SHA-256 of the target's data. The operator uses the HMAC to detect edits of the target without
	// contacting the server. The HMAC key is stored in the target.
	// +optional
	SecretMAC string `json:"secretMAC,omitempty"`
	// LastSyncRequest is the value that the annotation secrets.hashicorp.com/sync-now had when the operator last handled it.
	// +optional
	LastSyncRequest string `json:"lastSyncRequest,omitempty"`
	// RestartedMAC is an HMAC-SHA-256 of the Secret's data at the last restart of rolloutRestartTargets. Before the first
	// restart, it is the HMAC of the initial data. The HMAC covers only the keys that trigger a restart.
	// +optional
	RestartedMAC string `json:"restartedMAC,omitempty"`
	// RestartingMAC is the HMAC for a restart that has not reached all workloads yet. The restart is retried with the same
	// lastRestartTime, so that no workload restarts twice.
	// +optional
	RestartingMAC string `json:"restartingMAC,omitempty"`
	// RestartedVersion is the secretVersion at the last restart.
	// +optional
	RestartedVersion string `json:"restartedVersion,omitempty"`
	// LastRestartTime is when rolloutRestartTargets were last restarted.
	// +optional
	LastRestartTime *metav1.Time `json:"lastRestartTime,omitempty"`
}

// Reasons of the kinds that write a Secret, in addition to the common reasons.
const (
	ReasonDryRun        = "DryRun"        // the annotation requests a dry run
	ReasonRestartFailed = "RestartFailed" // the Secret is in sync, but a workload could not be restarted
)

// Names of annotations and labels.
const (
	// DryRunAnnotation, set to "true" on a resource, makes the operator report what it would do without doing it.
	DryRunAnnotation = Group + "/dry-run"
	// SyncNowAnnotation on a resource triggers an immediate sync whenever its value changes. The operator then copies the value
	// to status.lastSyncRequest.
	SyncNowAnnotation = Group + "/sync-now"
	// AcceptAnnotation on a Namespace is a comma-separated list of the namespaces whose resources may write Secrets to it.
	AcceptAnnotation = Group + "/accept-from"
	// SourceAnnotation on a target names its resource: KIND/NAMESPACE/NAME.
	SourceAnnotation = Group + "/source"
	// MACKeyAnnotation on a target holds the key of status.secretMAC.
	MACKeyAnnotation = Group + "/mac-key"
	// OwnerLabel on a target holds the UID of its resource.
	OwnerLabel = Group + "/vso-ownerRefUID"
	// RestartedAtAnnotation on a workload's pod template holds the time of its last restart.
	RestartedAtAnnotation = "vso." + Group + "/restartedAt"
)
