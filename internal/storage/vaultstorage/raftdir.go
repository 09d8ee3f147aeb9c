package vaultstorage

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Buckets and keys of vault.db.
const (
	dataBucket   = "data"
	configBucket = "config"
	appliedKey   = "latest_indexes"
	serversKey   = "latest_config"
)

// raftDir combines the records in vault.db with the writes that are only in the Raft log.
type raftDir struct {
	files   []*os.File
	state   *boltFile
	pending map[string][]byte // a nil value means that the key is deleted
}

func readRaftDir(statePath string) (*Dir, error) {
	r := &raftDir{}
	d := &Dir{Kind: Raft, backend: r}

	if err := r.load(statePath, &d.Info); err != nil {
		r.close()
		return nil, err
	}
	if err := d.loadInfo(); err != nil {
		r.close()
		return nil, err
	}
	return d, nil
}

func (r *raftDir) load(statePath string, info *Info) (err error) {
	r.state, err = r.open(statePath)
	if errors.Is(err, fs.ErrNotExist) {
		return damagedDir("%s is missing", statePath)
	}
	if err != nil {
		return err
	}

	if stat, err := r.files[0].Stat(); err == nil {
		info.Modified = stat.ModTime()
	}
	if err := readApplied(r.state, info); err != nil {
		return err
	}
	if filepath.Base(statePath) != stateFile { // this is a renamed copy of vault.db, so nearby files may belong to another node
		return nil
	}

	dir := filepath.Dir(statePath)
	id, err := readFile(filepath.Join(dir, nodeIDFile), 4<<10)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	info.NodeID = strings.TrimSpace(string(id))

	log, err := r.open(filepath.Join(dir, logFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	info.HasLog = true
	r.pending, err = replay(log, info)
	return err
}

// open takes a shared lock on a bbolt file, which fails while a running server holds its exclusive lock.
func (r *raftDir) open(name string) (*boltFile, error) {
	file, _, err := openRegular(name)
	if err != nil {
		return nil, err
	}
	r.files = append(r.files, file)

	err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, fmt.Errorf("%w: %s is locked. Stop Vault or OpenBao first", ErrInUse, name)
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}

	stat, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return openBolt(name, file, stat.Size())
}

// readApplied reads the last applied log position and the cluster's members from vault.db.
func readApplied(state *boltFile, info *Info) error {
	applied, err := state.get(configBucket, appliedKey)
	if err != nil {
		return err
	}
	members, err := state.get(configBucket, serversKey)
	if err != nil {
		return err
	}

	position, positionOK := parseMessage(applied)
	config, configOK := parseMessage(members)
	servers, serversOK := config.repeated(2)
	if !positionOK || !configOK || !serversOK {
		return damagedDir("the Raft configuration in %s is malformed", state.name)
	}

	info.Applied = Position{Index: position.field(2).varint, Term: position.field(1).varint}
	info.Last = info.Applied
	for _, s := range servers {
		info.Servers = append(info.Servers, Server{
			ID:      string(s.field(2).bytes),
			Address: string(s.field(3).bytes),
			Voter:   s.field(1).varint == 0, // the suffrage: raft.Voter is 0
		})
	}
	return nil
}

func (r *raftDir) close() (err error) {
	for _, file := range r.files {
		err = errors.Join(err, file.Close())
	}
	return err
}

func (r *raftDir) get(key string) ([]byte, error) {
	if value, ok := r.pending[key]; ok {
		return value, nil
	}
	return r.state.get(dataBucket, key)
}

// forEachRecord merges the pending writes with the records of vault.db, in key order.
func (r *raftDir) forEachRecord(visit func(key string, value []byte) error) error {
	unvisited := slices.Sorted(maps.Keys(r.pending))
	visitNextPending := func() error {
		key := unvisited[0]
		unvisited = unvisited[1:]

		value := r.pending[key]
		if value == nil { // deleted
			return nil
		}
		return visit(key, value)
	}

	err := r.state.scan(dataBucket, nil, func(k, value []byte) (bool, error) {
		key := string(k)
		for len(unvisited) > 0 && unvisited[0] <= key {
			if err := visitNextPending(); err != nil {
				return false, err
			}
		}

		if _, replaced := r.pending[key]; replaced || strings.HasPrefix(key, chunkPrefix) {
			return true, nil
		}
		return true, visit(key, value)
	})
	if err != nil {
		return err
	}

	for len(unvisited) > 0 {
		if err := visitNextPending(); err != nil {
			return err
		}
	}
	return nil
}
