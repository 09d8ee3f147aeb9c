package member

// OriginPath holds, inside the barrier, the Origin of a cluster that was imported in place.
const OriginPath = "core/origin"

// Origin is the data of Vault that a cluster was founded with. It is not secret: a node that wants to join compares it with its own data.
type Origin struct {
	Source string `json:"source"` // identifies Vault's cluster
	Index  uint64 `json:"index"`  // the last imported entry of Vault's Raft log
}
