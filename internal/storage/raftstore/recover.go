package raftstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage/raftfix"
	"github.com/strongroom/strongroom/internal/usertext"
)

// The file an operator lays into the storage folder to say who the cluster is
// from now on, after its quorum was lost for good, and what it is called once
// that is done. Vault's names and form.
const (
	peersName = "peers.json"
	peersDone = "peers.info"
	// peersLimit bounds the file, in bytes.
	peersLimit = 1 << 20
)

// recoverPeers replaces the membership by that of peers.json, if there is one.
// Everything in the log counts as committed: who knew what was is gone. The log
// is applied, the state made durable with the new membership as its snapshot, and
// the log emptied, because its old memberships would reach whoever joins. The
// file is renamed last, so a crash leaves a folder for which all this is done
// again.
func recoverPeers(h *home, f *fsm, log logStore, self raft.ServerID) error {
	members, err := h.readPeers(self)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = replaceMembers(h, f, log, members)
	}
	if err != nil {
		return fmt.Errorf("raftstore: recover using %s: %w", h.path(peersName), err)
	}
	h.logger.Warn("replaced the Raft configuration with the contents of peers.json", "servers", members.Servers)
	if err := h.fs.Rename(h.path(peersName), h.path(peersDone)); err != nil {
		return fmt.Errorf("raftstore: rename peers.json to %s, or the file will be applied again: %w", peersDone, err)
	}
	return h.sync()
}

func (h *home) hasPeersFile() bool {
	_, err := h.fs.Stat(h.path(peersName))
	return err == nil
}

func (h *home) readPeers(self raft.ServerID) (raft.Configuration, error) {
	file, err := h.fs.Open(h.path(peersName))
	if err != nil {
		return raft.Configuration{}, err
	}
	defer file.Close()
	b, err := io.ReadAll(io.LimitReader(file, peersLimit+1))
	if err != nil {
		return raft.Configuration{}, err
	}
	c, err := parsePeers(b)
	if err != nil {
		return c, err
	}
	for _, s := range c.Servers {
		if s.ID == self {
			return c, nil
		}
	}
	return c, fmt.Errorf("the file does not list this node, %q: add this node to the file, or do not start this node", self)
}

// parsePeers reads [{"id": …, "address": "host:port", "non_voter": false}, …].
func parsePeers(b []byte) (c raft.Configuration, err error) {
	if len(b) > peersLimit {
		return c, fmt.Errorf("the file has more than %d bytes", peersLimit)
	}
	var peers []struct {
		ID       string `json:"id"`
		Address  string `json:"address"`
		NonVoter bool   `json:"non_voter"`
	}
	text, err := usertext.Decode(b)
	if err != nil {
		return c, err
	}
	d := json.NewDecoder(strings.NewReader(usertext.DropTrailingCommas(text)))
	d.DisallowUnknownFields()
	if err := d.Decode(&peers); err != nil {
		if _, wrongType := errors.AsType[*json.UnmarshalTypeError](err); wrongType { // its text describes Go's types
			err = errors.New("a value has the wrong type")
		}
		return c, fmt.Errorf(`the file is not a list such as [{"id": "node1", "address": "10.0.0.1:8201", "non_voter": false}]: %w`, err)
	}
	if _, err := d.Token(); err != io.EOF {
		return c, errors.New("there is extra data after the list")
	}
	ids, addresses, voters := map[string]bool{}, map[string]bool{}, 0
	for i, p := range peers {
		switch {
		case p.ID == "":
			return c, fmt.Errorf("entry %d has no id", i+1)
		case p.Address == "":
			return c, fmt.Errorf("%q has no address (host:port of its cluster listener)", p.ID)
		case !isHostPort(p.Address):
			return c, fmt.Errorf("the address of %q must be the host and port of its cluster listener, such as 10.0.0.1:8201 (without https://)", p.ID)
		case ids[p.ID]:
			return c, fmt.Errorf("%q appears twice", p.ID)
		case addresses[p.Address]:
			return c, fmt.Errorf("the address %q appears twice", p.Address)
		}
		ids[p.ID], addresses[p.Address] = true, true
		s := raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address), Suffrage: raft.Nonvoter}
		if !p.NonVoter {
			s.Suffrage = raft.Voter
			voters++
		}
		c.Servers = append(c.Servers, s)
	}
	if voters == 0 {
		return c, errors.New("the file lists no voters")
	}
	return c, nil
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	n, _ := strconv.ParseUint(port, 10, 64)
	return err == nil && host != "" && !strings.ContainsAny(host, "/ ") && n > 0 && n <= math.MaxUint16
}

func replaceMembers(h *home, f *fsm, log logStore, members raft.Configuration) error {
	if err := raftfix.DropStaleLog(log, snapshots{h}); err != nil {
		return err
	}

	meta, err := raftfix.RecoveredSnapshot(log, snapshots{h})
	if err != nil {
		return err
	}
	first, err := log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	last, err := log.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}

	// Without the terms of its last entries, this node would lose the election to one with older data.
	lostLog := last == 0 && f.applied.Load() > max(meta.Index, h.manifest.Received)
	if lostLog && len(members.Servers) > 1 {
		return errors.New("this node has lost its log, so the file must list no other node; let the others join empty afterwards")
	}

	// The state may have entries that the log lacks. A new entry with such an index would be skipped as a replay.
	meta.Index = max(meta.Index, f.applied.Load())
	meta.Term = max(meta.Term, 1)
	if meta.Index == 0 {
		return errors.New("this node has no data; let it join the cluster instead")
	}

	term, err := raftfix.SkipTerms(log, max(meta.Term, h.manifest.RecoveredTerm))
	if err != nil {
		return err
	}
	h.manifest.RecoveredTerm = term // stored with the snapshot

	if err := f.applyLog(log); err != nil {
		return err
	}

	st, err := h.acquire()
	if err != nil {
		return err
	}
	defer st.release()
	if err := st.db.Flush(); err != nil {
		return fmt.Errorf("flush the state: %w", err)
	}
	meta.ID = fmt.Sprintf("%d-%d", meta.Term, meta.Index)
	meta.Configuration, meta.ConfigurationIndex = members, 1
	if err := h.record(st, &meta, h.manifest.Flushed); err != nil {
		return err
	}
	if last == 0 {
		return nil
	}
	if err := log.DeleteRange(first, last); err != nil {
		return fmt.Errorf("empty the log: %w", err)
	}
	return nil
}
