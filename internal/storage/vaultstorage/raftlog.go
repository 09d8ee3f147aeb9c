package vaultstorage

import (
	"encoding/binary"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// A follower does not learn that an entry is committed until the leader's next message. So a follower's log can hold acknowledged
// writes that its vault.db lacks. Replaying the whole log gives the state that this node would have after winning an
// election. That state may include a write whose client got no response.

// Operation types in a log entry.
const (
	opDelete  = 1
	opPut     = 2
	opRestore = 4 // Vault logs this operation after a snapshot restore; it changes no record
)

const (
	maxPending  = 64 << 20 // maximum total size, in bytes, of the log entries to replay
	chunkWindow = 128      // number of applied entries to reread, because a large write may start in one of them
	chunkPrefix = "raftchunking/"
)

// logEntry has the fields of raft.Log that this package needs.
type logEntry struct {
	Index, Term      uint64
	Type             raft.LogType
	Data, Extensions []byte
}

// replayer collects the writes that are in the log but not in vault.db.
type replayer struct {
	name   string
	info   *Info
	writes map[string][]byte
	chunks map[chunkedWrite][][]byte
	size   int
}

// chunkedWrite identifies a write that spans several entries. All of its entries have the same Raft term.
type chunkedWrite struct{ term, id uint64 }

func newReplayer(name string, info *Info) *replayer {
	return &replayer{name: name, info: info, writes: map[string][]byte{}, chunks: map[chunkedWrite][][]byte{}}
}

// replay processes the log entries after info.Applied. It updates info, and returns the records that those entries change.
func replay(log *boltFile, info *Info) (map[string][]byte, error) {
	r := newReplayer(log.name, info)
	start := info.Applied.Index - min(info.Applied.Index, chunkWindow)

	err := log.scan("logs", binary.BigEndian.AppendUint64(nil, start), func(key, value []byte) (bool, error) {
		var e logEntry
		err := decodeMsgpack(value, &e)
		matchesKey := len(key) == 8 && binary.BigEndian.Uint64(key) == e.Index
		if err != nil || !matchesKey {
			return false, damagedDir("%s has a malformed entry", r.name)
		}
		return true, r.add(e)
	})
	return r.writes, err
}

func decodeMsgpack(b []byte, into any) error {
	handle := &codec.MsgpackHandle{}
	handle.MaxInitLen = 1024
	handle.MaxDepth = 16
	return codec.NewDecoderBytes(b, handle).Decode(into)
}

func (r *replayer) add(e logEntry) error {
	last := r.info.Last
	if e.Index > last.Index && e.Term < last.Term {
		return nil // this entry is stale: the node has installed a snapshot from a later term
	}

	applied := e.Index <= last.Index
	if !applied {
		if e.Index != last.Index+1 {
			return damagedDir("log entries are missing: the next entry in %s is %d, but %s ends at entry %d; "+
				"copy both files from the same stopped node", r.name, e.Index, stateFile, last.Index)
		}
		const entryOverhead = 64 // so that empty entries count too
		r.size += len(e.Data) + entryOverhead
		if r.size > maxPending {
			return r.cannotReplay(e)
		}
		r.info.Last = Position{e.Index, e.Term}
	}

	switch {
	case e.Type == raft.LogConfiguration && !applied:
		return r.applyConfiguration(e)
	case e.Type != raft.LogCommand:
		return nil
	}

	data, complete, ok := r.assemble(e) // an applied entry may start a write that is not applied yet
	if applied {
		return nil
	}
	if !ok {
		return r.cannotReplay(e)
	}
	if !complete {
		return nil
	}

	if ok := r.apply(data); !ok {
		return r.cannotReplay(e)
	}
	r.info.Pending++
	return nil
}

func (r *replayer) cannotReplay(e logEntry) error {
	return damagedDir("entry %d of %s has not been applied to %s, and Strongroom cannot replay that entry. "+
		"Use another node's directory. "+
		"Alternatively, start Vault on this directory, unseal Vault, and stop it again", e.Index, r.name, stateFile)
}

func (r *replayer) applyConfiguration(e logEntry) error {
	var c raft.Configuration
	if err := decodeMsgpack(e.Data, &c); err != nil {
		return r.cannotReplay(e)
	}

	r.info.Servers = nil
	for _, s := range c.Servers {
		r.info.Servers = append(r.info.Servers, Server{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter})
	}
	return nil
}

// assemble joins the chunks of a large write. Vault splits each write of over 512 KiB into chunks.
// complete is false until the last chunk. ok is false for a chunk that is malformed or out of order.
func (r *replayer) assemble(e logEntry) (data []byte, complete, ok bool) {
	if len(e.Extensions) == 0 {
		return e.Data, true, true
	}

	chunk, ok := parseMessage(e.Extensions)
	id := chunkedWrite{e.Term, chunk.field(1).varint}
	number := chunk.field(2).varint
	count := chunk.field(3).varint
	if !ok || number >= count || number != uint64(len(r.chunks[id])) {
		return nil, false, false
	}

	r.chunks[id] = append(r.chunks[id], e.Data)
	if number+1 < count {
		return nil, false, true
	}

	for _, part := range r.chunks[id] {
		data = append(data, part...)
	}
	delete(r.chunks, id)
	return data, true, true
}

// apply adds one Raft command to r.writes. It returns false for an unknown operation, such as OpenBao's conditional transactions.
func (r *replayer) apply(data []byte) bool {
	entry, entryOK := parseMessage(data)
	operations, operationsOK := entry.repeated(1)

	for _, op := range operations {
		key := string(op.field(3).bytes)
		switch kind := op.field(1).varint; {
		case kind == opPut && key != "":
			r.writes[key] = append([]byte{}, op.field(4).bytes...) // never nil, which means deleted
		case kind == opDelete:
			r.writes[key] = nil
		case kind == opRestore: // changes no record
		default:
			return false
		}
	}
	return entryOK && operationsOK
}
