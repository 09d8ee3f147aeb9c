package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ConditionReady is the only condition, and every kind has it. On success, its status is True and its reason is ReasonValid.
// Otherwise its status is False, and its reason names the failure.
const ConditionReady = "Ready"

// Reasons of the Ready condition. The reason also appears in the Status column and in events.
const (
	ReasonValid                  = "Valid"
	ReasonPermissionDenied       = "PermissionDenied"       // the token's policies do not allow the request
	ReasonLoginFailed            = "LoginFailed"            // the operator could not log in to the server
	ReasonNotFound               = "NotFound"               // the path has no secret, or the secret's version was deleted
	ReasonMountNotFound          = "MountNotFound"          // no secrets engine or auth method at the path in the spec
	ReasonServerSealed           = "ServerSealed"           // sealed or not yet initialised
	ReasonServerUnreachable      = "ServerUnreachable"      // the server did not respond, or does not speak Vault's API
	ReasonTemplateError          = "TemplateError"          // the data of the Secret cannot be rendered
	ReasonTargetConflict         = "TargetConflict"         // this resource does not own the target Secret
	ReasonTargetRefused          = "TargetRefused"          // the API server rejects the rendered Secret
	ReasonInvalidSpec            = "InvalidSpec"            // the resource's spec is invalid
	ReasonServiceAccountNotFound = "ServiceAccountNotFound" // no such service account in the namespace
	ReasonNamespaceNotAllowed    = "NamespaceNotAllowed"    // the resource is not allowed to refer to, or copy into, the other namespace
	ReasonConnectionNotFound     = "ConnectionNotFound"     // vaultConnectionRef refers to a missing resource
	ReasonAuthNotFound           = "AuthNotFound"           // vaultAuthRef refers to a missing resource
	ReasonAuthGlobalNotFound     = "AuthGlobalNotFound"     // vaultAuthGlobalRef refers to a missing resource
	ReasonCredentialNotFound     = "CredentialNotFound"     // the Secret with the login credential is missing, or lacks the expected key
	ReasonThrottled              = "Throttled"              // a request, such as a login, is postponed because it repeats too often
	ReasonMethodNotSupported     = "MethodNotSupported"     // an auth method that this operator does not support
)

// Status contains the status fields that all kinds share.
type Status struct {
	// Status is the reason of the Ready condition: Valid, or one word that names the problem.
	// +optional
	Status string `json:"status,omitempty"`
	// ObservedGeneration is the generation of the spec that this status describes. It is -1 until the operator has seen the
	// resource. Without this default, a new resource would have no status, and Flux and Helm 4 would treat it as ready.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions contains the Ready condition. Its message describes any problem and how to fix it.
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Values of SyncStatus.Updates. That field shows how the operator detects changes on the server.
const (
	UpdatesEvents  = "Events"  // the server reports changes immediately through events; occasional polls are a fallback
	UpdatesPolling = "Polling" // the operator reads the source once per refreshAfter interval
)

// CommonStatus returns the part of the status that all kinds share.
func (g *VaultAuthGlobal) CommonStatus() *Status { return &g.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (c *VaultConnection) CommonStatus() *Status { return &c.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (a *VaultAuth) CommonStatus() *Status { return &a.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (s *VaultSecret) CommonStatus() *Status { return &s.Status.Status }
