package postgres

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// begin starts a transaction that PostgreSQL aborts if the client goes silent. Otherwise a connection that was cut off
// would hold its locks for hours, and block every retry.
const begin = "BEGIN" + abortIfIdle

const abortIfIdle = "; SET LOCAL idle_in_transaction_session_timeout = '30s'"

// fence waits until no transaction makes the user called name, and keeps others from
// it until this one's end. Who makes a user takes it first; who finds none to drop
// takes it before it says so. So a COMMIT that the network delivers late, or that
// waits for a replica, has happened by then or never will.
func fence(name string) string {
	sum := sha256.Sum256([]byte("strongroom user " + name))
	return fmt.Sprintf("SELECT pg_advisory_xact_lock(%d)", int64(binary.BigEndian.Uint64(sum[:])))
}

// fenced begins a transaction that makes the user called name.
func fenced(name string) string {
	return begin + "; " + fence(name)
}
