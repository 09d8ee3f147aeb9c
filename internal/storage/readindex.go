package storage

// Epoch identifies one leader's term. Nodes with reverted disks use a term's number again, but at another time.
type Epoch struct {
	Term  uint64
	Began uint64 // Unix nanoseconds; 0 if unknown
}

// ReadIndex is how far a standby must have applied its leader's log before it serves a read.
type ReadIndex struct {
	Index uint64
	Epoch Epoch
}
