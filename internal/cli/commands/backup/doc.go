// Package backup has `operator raft snapshot` and `recover`.
package backup
