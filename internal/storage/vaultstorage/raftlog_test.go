package vaultstorage

import (
	"encoding/binary"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"
)

// Replaying the log must produce the same records as Vault's own vault.db.
func TestReplayMatchesVault(t *testing.T) {
	current, behind, empty := recordedDir(t, "raft"), recordedDir(t, "behind"), recordedDir(t, "raft")
	check(t, os.Remove(filepath.Join(empty, stateFile)))
	updateBolt(t, filepath.Join(empty, stateFile), 0, dataBucket, nil)
	want, err := Inspect(current)
	check(t, err)
	if want.Pending != 0 || want.Last != want.Applied || !want.HasLog || want.ClusterName == "" ||
		len(want.Servers) != 1 || want.Servers[0].ID != want.NodeID || !want.Servers[0].Voter || !strings.HasPrefix(want.Servers[0].Address, "127.0.0.1:") {
		t.Errorf("%+v", want)
	}
	for _, dir := range []string{behind, empty} {
		got, err := Inspect(dir)
		check(t, err)
		if got.Last != want.Last || got.Applied.Index >= want.Applied.Index || got.Pending < 3 || got.Fingerprint != want.Fingerprint || !reflect.DeepEqual(got.Servers, want.Servers) {
			t.Errorf("%+v", got)
		}
		if !maps.Equal(storedRecords(t, dir), storedRecords(t, current)) {
			t.Errorf("the records differ after a replay from %v", got.Applied)
		}
	}
	check(t, os.Remove(filepath.Join(behind, logFile)))
	if info, err := Inspect(behind); err != nil || info.HasLog || info.Last != info.Applied {
		t.Errorf("without the log: %+v (%v)", info, err)
	}
}

func bytesField(b []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), value)
}

func varintField(b []byte, number protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), value)
}

func operation(kind uint64, key, value string) []byte {
	return bytesField(nil, 1, bytesField(bytesField(varintField(nil, 1, kind), 3, []byte(key)), 4, []byte(value)))
}

func chunk(number, count uint64) []byte {
	return varintField(varintField(varintField(nil, 1, 77), 2, number), 3, count)
}

func encodeEntry(t testing.TB, e raft.Log) (b []byte) {
	check(t, codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(e))
	return b
}

func TestUnusualLogs(t *testing.T) {
	put := operation(opPut, "k", "value")
	entry := func(index, term uint64, data, extensions []byte) raft.Log {
		return raft.Log{Index: index, Term: term, Data: data, Extensions: extensions}
	}
	for name, c := range map[string]struct { // in every case, the last entry applied to vault.db has index 10 and term 3
		log       []raft.Log
		want, err string
	}{
		"already applied":      {log: []raft.Log{entry(10, 3, put, nil)}},
		"chunks":               {log: []raft.Log{entry(11, 3, put[:5], chunk(0, 2)), entry(12, 3, put[5:], chunk(1, 2))}, want: "value"},
		"an applied chunk":     {log: []raft.Log{entry(10, 3, put[:5], chunk(0, 2)), entry(11, 3, put[5:], chunk(1, 2))}, want: "value"},
		"unfinished chunks":    {log: []raft.Log{entry(11, 3, put[:5], chunk(0, 2))}},
		"chunks of two terms":  {log: []raft.Log{entry(11, 3, put[:5], chunk(0, 2)), entry(12, 4, put[5:], chunk(1, 2))}, err: "cannot replay that entry"},
		"a missing chunk":      {log: []raft.Log{entry(11, 3, put[5:], chunk(1, 2))}, err: "cannot replay that entry"},
		"an earlier term":      {log: []raft.Log{entry(11, 2, put, nil)}},
		"a conflict":           {log: []raft.Log{entry(10, 2, nil, nil), entry(11, 2, put, nil)}},
		"stale, then current":  {log: []raft.Log{entry(10, 2, nil, nil), entry(11, 3, put, nil)}, want: "value"},
		"a gap":                {log: []raft.Log{entry(12, 3, put, nil)}, err: "is 12, but vault.db ends at entry"},
		"an unknown operation": {log: []raft.Log{entry(11, 3, operation(64, "k", ""), nil)}, err: "cannot replay that entry"},
		"a malformed command":  {log: []raft.Log{entry(11, 3, put[:5], nil)}, err: "cannot replay that entry"},
	} {
		dir, entries := t.TempDir(), map[string][]byte{}
		for _, e := range c.log {
			entries[string(binary.BigEndian.AppendUint64(nil, e.Index))] = encodeEntry(t, e)
		}
		check(t, os.Mkdir(dir+"/raft", 0o700))
		updateBolt(t, filepath.Join(dir, logFile), 0, "logs", entries)
		updateBolt(t, filepath.Join(dir, stateFile), 0, configBucket, map[string][]byte{appliedKey: varintField(varintField(nil, 1, 3), 2, 10)})
		d, err := ReadDir(dir)
		if c.err != "" {
			if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		check(t, err)
		if got, err := d.backend.get("k"); err != nil || string(got) != c.want {
			t.Errorf("%s: %q (%v)", name, got, err)
		}
		d.Close()
	}
}

func FuzzLogEntry(f *testing.F) {
	f.Add(encodeEntry(f, raft.Log{Index: 1, Data: operation(opPut, "k", "v"), Extensions: chunk(0, 1)}))
	f.Add(encodeEntry(f, raft.Log{Index: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "a"}}})}))
	f.Fuzz(func(t *testing.T, value []byte) {
		var e logEntry
		if decodeMsgpack(value, &e) != nil {
			return
		}
		if err := newReplayer("log", &Info{}).add(e); err != nil && !errors.Is(err, ErrDamaged) {
			t.Fatal(err)
		}
	})
}
