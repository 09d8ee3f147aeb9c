package sys

// SealBackendStatus is the health of the responding node's seals
// (https://developer.hashicorp.com/vault/api-docs/system/seal-backend-status).
type SealBackendStatus struct {
	Healthy        bool          `json:"healthy" help:"True if every enabled seal works, and at least one working seal protects a copy of the unseal key."`
	UnhealthySince string        `json:"unhealthy_since,omitempty"`
	Backends       []SealBackend `json:"backends"`
	FullyWrapped   bool          `json:"fully_wrapped" help:"True if no seal change or seal migration is pending."`
}

// SealBackend is one seal on one node. It is shown without a token, so it holds no error text, host or key name.
type SealBackend struct {
	Name           string `json:"name"`
	Type           string `json:"type"`
	Configured     bool   `json:"configured" help:"Whether the seal is in this node's configuration."`
	Disabled       bool   `json:"disabled"`
	Enrolled       bool   `json:"enrolled" help:"Whether this seal protects a stored copy of the cluster's unseal key."`
	Healthy        bool   `json:"healthy"`
	UnhealthySince string `json:"unhealthy_since,omitempty"`
	LastCheck      string `json:"last_check,omitempty"`
	Problem        string `json:"problem,omitempty" help:"The type of failure, such as unreachable. For the full error message, see the node's log."`
	Pending        string `json:"pending,omitempty" help:"The change that is waiting for approval: add, remove or change-key."`
}
