package health

import (
	"encoding/json"
	"net/http"
)

// OutageHeader carries an Outage as JSON. It is a header, so that the bodies of errors keep Vault's form.
const OutageHeader = "X-Strongroom-Outage"

// Reason is why a node refuses every request.
type Reason string

const (
	Sealed       Reason = "sealed"
	NoActiveNode Reason = "no_active_node"
	NotAudited   Reason = "not_audited"
)

// Outage is what a node tells any caller whose request it cannot serve or forward.
type Outage struct {
	Reason Reason  `json:"reason"`
	Faults []Fault `json:"faults,omitempty"` // public ones, of any member

	// LeadsWithoutQuorum means that most voters respond to this node, but do not store its entries.
	LeadsWithoutQuorum bool `json:"leads_without_quorum,omitempty"`

	// These let a client print commands for the nodes in Faults.
	Namespace string            `json:"kubernetes_namespace,omitempty"`
	Addresses map[string]string `json:"cluster_addresses,omitempty"` // by node ID
}

// AddTo sets the OutageHeader.
func (o Outage) AddTo(h http.Header) {
	value, _ := json.Marshal(o) // it has only strings and booleans
	h.Set(OutageHeader, string(value))
}

// OutageIn returns the Outage in a response's headers.
func OutageIn(h http.Header) (o Outage, found bool) {
	if err := json.Unmarshal([]byte(h.Get(OutageHeader)), &o); err != nil {
		return Outage{}, false
	}
	return o, true
}
