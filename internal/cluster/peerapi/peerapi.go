// Package peerapi holds both sides of the services that members offer each other: metrics history, KV read tracking,
// audit search and the emergency token.
package peerapi

import (
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

// Node is what the services need of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
	// Session is nil unless the node is active.
	Session() *active.Session
	// Reader is nil unless the node is a standby that serves reads.
	Reader() *active.Session
}
