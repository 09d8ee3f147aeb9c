package engine

// Desk is the former name of Committer.
//
// Deprecated: Use [Committer].
type Desk = Committer
