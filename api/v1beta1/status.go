package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ConditionReady is the only condition, and every kind has it. It is True with ReasonValid, or False with the reason for the
// failure.
const ConditionReady = "Ready"

// Reasons of the Ready condition. The reason also appears in the Status column and in events.
const (
	ReasonValid                  = "Valid"
	ReasonPermissionDenied       = "PermissionDenied"       // the login lacks a policy for the path
	ReasonLoginFailed            = "LoginFailed"            // the server refused the service account's login
	ReasonNotFound               = "NotFound"               // no secret at the path, or its version is deleted
	ReasonMountNotFound          = "MountNotFound"          // no secrets engine or auth method at the path in the spec
	ReasonServerSealed           = "ServerSealed"           // sealed or not yet initialised
	ReasonServerUnreachable      = "ServerUnreachable"      // no response, or not a Vault response
	ReasonTemplateError          = "TemplateError"          // a key of target.template does not render
	ReasonTargetConflict         = "TargetConflict"         // the target Secret belongs to someone else
	ReasonTargetRefused          = "TargetRefused"          // the API server rejects the rendered Secret
	ReasonInvalidSpec            = "InvalidSpec"            // the resource itself is wrong
	ReasonServiceAccountNotFound = "ServiceAccountNotFound" // no such service account in the namespace
	ReasonNamespaceNotAllowed    = "NamespaceNotAllowed"    // a VaultAuth does not allow this namespace
	ReasonConnectionNotFound     = "ConnectionNotFound"     // vaultConnectionRef refers to a missing resource
	ReasonAuthNotFound           = "AuthNotFound"           // vaultAuthRef refers to a missing resource
	ReasonAuthGlobalNotFound     = "AuthGlobalNotFound"     // vaultAuthGlobalRef refers to a missing resource
	ReasonCredentialNotFound     = "CredentialNotFound"     // the login's Secret or its key is missing
	ReasonThrottled              = "Throttled"              // a login or an issuance repeats too fast, and is postponed
	ReasonMethodNotSupported     = "MethodNotSupported"     // an auth method that this operator does not support
)

// Status contains the status fields that all kinds share.
type Status struct {
	// Status is the reason of the Ready condition: Valid, or one word that names the problem.
	// +optional
	Status string `json:"status,omitempty"`
	// ObservedGeneration is the generation of the spec that this status describes. It is -1 until the operator has seen the
	// resource, because Flux and Helm 4 treat a resource without a status as ready.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions contains the Ready condition. Its message describes any problem and how to fix it.
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Values of SyncStatus.Updates, which shows how changes are detected.
const (
	UpdatesEvents  = "Events"  // immediately, from the server's event stream, with occasional polls as a fallback
	UpdatesPolling = "Polling" // by reading again after refreshAfter
)

// CommonStatus returns the part of the status that all kinds share.
func (g *VaultAuthGlobal) CommonStatus() *Status { return &g.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (c *VaultConnection) CommonStatus() *Status { return &c.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (a *VaultAuth) CommonStatus() *Status { return &a.Status.Status }

// CommonStatus returns the part of the status that all kinds share.
func (s *VaultSecret) CommonStatus() *Status { return &s.Status.Status }
