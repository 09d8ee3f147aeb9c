// Package cluster is the port between nodes. It speaks only mutual TLS 1.3 under the cluster's own CA, and carries Raft and
// forwarded requests side by side. It also has the protocol by which a new node proves that it may join.
//
// The subdirectories use that port to run a node: node tracks whether it is sealed, a standby or active, and wires the others.
package cluster
