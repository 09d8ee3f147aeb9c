package vaultstorage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// updateBolt uses the bbolt library to write key-value pairs to a bucket. A nil value deletes its key.
func updateBolt(t testing.TB, name string, pageSize int, bucket string, pairs map[string][]byte) {
	t.Helper()
	db, err := bbolt.Open(name, 0o600, &bbolt.Options{NoSync: true, PageSize: pageSize})
	check(t, err)
	defer db.Close()
	check(t, db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(bucket))
		check(t, err)
		for key, value := range pairs {
			if value == nil {
				check(t, b.Delete([]byte(key)))
			} else {
				check(t, b.Put([]byte(key), value))
			}
		}
		return nil
	}))
}

func scanBolt(file []byte, start string) (map[string][]byte, error) {
	db, err := openBolt("db", bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	return all, db.scan(dataBucket, []byte(start), func(key, value []byte) (bool, error) {
		all[string(key)] = value
		return true, nil
	})
}

func TestReadsWhatBboltWrites(t *testing.T) {
	race.SkipSlow(t)
	random := rand.New(rand.NewPCG(1, 2))
	key := func() string { return fmt.Sprintf("key/%d", random.IntN(5000)) }
	for _, pageSize := range []int{1024, 4096, 16384, 65536} {
		name, want := filepath.Join(t.TempDir(), "db"), map[string][]byte{}
		for _, writes := range []int{0, 2, 30, 6000, 3000, 1} { // the bucket grows from empty, to an inline bucket, to a tree of several levels
			change := map[string][]byte{}
			for n := range writes {
				change[key()] = bytes.Repeat([]byte{byte(n)}, random.IntN(1<<random.IntN(15)))
				change[key()] = nil
			}
			updateBolt(t, name, pageSize, dataBucket, change)
			maps.Copy(want, change)
			maps.DeleteFunc(want, func(_ string, value []byte) bool { return value == nil })
			file := fileBytes(t, name)
			for _, start := range []string{"", key(), key(), "z"} {
				rest := maps.Clone(want)
				maps.DeleteFunc(rest, func(key string, _ []byte) bool { return key < start })
				if got, err := scanBolt(file, start); err != nil || !maps.EqualFunc(got, rest, bytes.Equal) {
					t.Fatalf("pages of %d bytes, from %q: %d pairs, want %d (%v)", pageSize, start, len(got), len(rest), err)
				}
			}
		}
	}
}

// smallBolt returns a database that has a branch page. It trims the unused space at the end of the file.
func smallBolt(t testing.TB) []byte {
	name, pairs := filepath.Join(t.TempDir(), "db"), map[string][]byte{}
	for n := range 40 {
		pairs[fmt.Sprint("key", n)] = make([]byte, n)
	}
	updateBolt(t, name, 512, dataBucket, pairs)
	file := fileBytes(t, name)
	db, err := openBolt(name, bytes.NewReader(file), int64(len(file)))
	check(t, err)
	return file[:db.pages*db.pageSize]
}

// The test corrupts one byte at a time. Among other things, it makes each page point to itself or to a sibling.
func TestDamagedPagesNeverCrash(t *testing.T) {
	file, refused := smallBolt(t), 0
	for at := range file {
		if at%512 >= 64 { // corrupt only a page's header and first elements
			continue
		}
		for _, value := range []byte{0, 4, 5, 6, 7, 8, 9, 10, 11, 12, 0xff} {
			changed := slices.Clone(file)
			changed[at] = value
			if _, err := scanBolt(changed, ""); errors.Is(err, ErrDamaged) {
				refused++
			} else if err != nil {
				t.Fatalf("byte %d: %v", at, err)
			}
		}
	}
	if refused < 1000 {
		t.Errorf("only %d changes were noticed", refused)
	}
}

func FuzzBolt(f *testing.F) {
	f.Add(smallBolt(f), "key2")
	f.Fuzz(func(t *testing.T, file []byte, start string) {
		if _, err := scanBolt(file, start); err != nil && !errors.Is(err, ErrDamaged) {
			t.Fatal(err)
		}
	})
}
