package member

// OriginPath holds, inside the barrier, the Origin of a cluster that was imported in place.
const OriginPath = "core/origin"

// Origin identifies the Vault data that a cluster was created from. It is not secret: a joining node compares it with its own data.
type Origin struct {
	Source string `json:"source"` // identifies Vault's cluster
	Index  uint64 `json:"index"`  // the last imported entry of Vault's Raft log
}
