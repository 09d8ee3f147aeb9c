package sys

import "github.com/strongroom/strongroom/internal/engine"

// sealChangeRoutes declare sys/seals. Package httpapi serves them, like ceremonyRoutes.
func sealChangeRoutes() []engine.Route {
	progress := engine.Bare{Data: SealChange{}}
	return []engine.Route{
		{
			Path: "seals/status",
			Help: "List each node's seals and the health of each seal. " +
				"The list includes the seals in the node's configuration, and the seals that key holders have approved.",
			External: true,
			Read:     notStreamed,
			Answers:  engine.Answers{engine.Read: engine.Bare{Data: ClusterSeals{}}},
		},
		{
			Path: "seals/apply",
			Help: "Start, read or cancel a seal change. " +
				"A seal change switches the cluster to the seals in the active node's configuration.",
			Sudo:     true,
			External: true,
			Fields:   []engine.Field{{Name: "nonce", Help: "Cancel only the change with this nonce."}},
			Read:     notStreamed,
			Write:    notStreamed,
			Delete:   notStreamed,
			Answers:  engine.Answers{engine.Read: progress, engine.Update: progress, engine.Delete: engine.Nothing{}},
		},
		{
			Path:     "seals/update",
			Help:     "Submit a key share to approve the seal change.",
			Sudo:     true,
			External: true,
			Fields:   []engine.Field{{Name: "key", Help: "One key share."}, {Name: "nonce", Help: "Nonce of the change."}},
			Write:    notStreamed,
			Answers:  engine.Answers{engine.Update: progress},
		},
	}
}

// ClusterSeals lists the seals of every node.
type ClusterSeals struct {
	Pending bool        `json:"pending" help:"Whether any node's configured seals differ from the seals that key holders have approved."`
	Nodes   []NodeSeals `json:"nodes"`
}

// NodeSeals is one node's report on its seals.
type NodeSeals struct {
	NodeID  string     `json:"node_id"`
	Version string     `json:"version"`
	Active  bool       `json:"active"`
	Sealed  bool       `json:"sealed"`
	Error   string     `json:"error,omitempty" help:"Why the node did not report its seals."`
	Seals   []NodeSeal `json:"seals" api:"null"`
}

// NodeSeal is the state of one seal on one node.
type NodeSeal struct {
	Name           string `json:"name"`
	Type           string `json:"type"`
	Priority       int    `json:"priority"`
	Key            string `json:"key" help:"Identifier of the configured key. It is not a secret."`
	Configured     bool   `json:"configured"`
	Enrolled       bool   `json:"enrolled"`
	Disabled       bool   `json:"disabled"`
	KeyChanged     bool   `json:"key_changed"`
	Healthy        bool   `json:"healthy"`
	Problem        string `json:"problem,omitempty"`
	Error          string `json:"error,omitempty"`
	LastCheck      string `json:"last_check,omitempty"`
	UnhealthySince string `json:"unhealthy_since,omitempty"`
}

// SealChange is the plan and the progress of a change of seals.
type SealChange struct {
	Nonce    string     `json:"nonce"`
	Started  bool       `json:"started"`
	Progress int        `json:"progress"`
	Required int        `json:"required"`
	Complete bool       `json:"complete"`
	Plan     []SealStep `json:"plan" api:"null"`
	Warnings []string   `json:"warnings" api:"null"`
	Waiting  []string   `json:"waiting_nodes,omitempty" help:"With a per-node seal, each node must store its own copy of the unseal key. This field lists the nodes that have not yet confirmed their copy. The field is set only after the seal change completes."`
}

// The values of SealStep.Action.
const (
	SealKeep   = "keep"
	SealAdd    = "add"
	SealRemove = "remove"
	SealRekey  = "change key"
)

// SealStep is what a change does to one seal.
type SealStep struct {
	Action      string `json:"action" help:"Planned action: 'keep', 'add', 'remove' or 'change key'."`
	Name        string `json:"name"`
	Type        string `json:"type"`
	Key         string `json:"key"`
	PreviousKey string `json:"previous_key,omitempty"`
	PerNode     bool   `json:"per_node"`
}
