package raftstore

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

// While a commit may have become visible, a folder that it changes has no version that
// a listing of before could have been kept under, nor one of after.
func TestFolderVersionsDuringACommit(t *testing.T) {
	t.Parallel()
	var f folders
	if f.begin(0); f.version("a/") != 0 {
		t.Error("a state of which nothing is known has a version")
	}
	f.begin(7)
	expect := func(when string, want map[string]uint64) {
		t.Helper()
		for folder, version := range want {
			if got := f.version(folder); got != version {
				t.Errorf("%s, %q is at version %d, want %d", when, folder, got, version)
			}
		}
	}
	expect("first", map[string]uint64{"": 7, "a/": 7, "a/b/": 7, "c/": 7})
	err := f.change([]storage.Move{{Key: "a/b/x"}}, 9, func() error {
		expect("meanwhile", map[string]uint64{"": 0, "a/": 0, "a/b/": 0, "c/": 7, "asked for/": 0})
		for i := range folderLimit { // those that are open are forgotten, and still open
			f.version(fmt.Sprint(i, "/"))
		}
		expect("when many were asked for", map[string]uint64{"a/": 0, "c/": 0})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	expect("afterwards", map[string]uint64{"": 9, "a/": 9, "a/b/": 9, "c/": 9, "asked for/": 9, "new/": 9})
	if err := f.change(nil, 10, func() error { expect("when no key moves", map[string]uint64{"a/": 9}); return nil }); err != nil {
		t.Fatal(err)
	}
	f.replace(12, func() {})
	expect("with other data", map[string]uint64{"a/": 12, "c/": 12})
	full := errors.New("the disk is full")
	if err := f.change([]storage.Move{{Key: "a/y"}}, 13, func() error { return full }); err != full {
		t.Error(err)
	}
	expect("when it is unknown what the state holds", map[string]uint64{"a/": 0, "c/": 12, "other/": 0})
}

// A journal reports all moves or says that it cannot, and stays within its limits.
func TestJournalsAreCompleteOrSaySo(t *testing.T) {
	t.Parallel()
	var f folders
	f.begin(1)
	index := uint64(1)
	put := func(key string) {
		index++
		if err := f.change([]storage.Move{{Key: key}}, index, func() error { return nil }); err != nil {
			t.Fatal(err)
		}
		if f.journals.size > journalsLimit {
			t.Fatalf("the journals take %d bytes", f.journals.size)
		}
	}
	expect := func(when string, since uint64, moves int, complete bool) {
		t.Helper()
		if got := f.changes("a/", since); len(got.Moves) != moves || got.Complete != complete {
			t.Errorf("%s: %d moves, complete: %v", when, len(got.Moves), got.Complete)
		}
	}
	put("a/early")
	expect("from before the journal", 1, 0, false)
	put("a/x")
	put("b/x")
	put("a/b/x")
	expect("from its start", 2, 2, true)
	expect("from its middle", 3, 1, true)
	expect("from the future", index+1, 0, false)
	expect("from no version", 0, 0, false)
	for i := range folderLimit {
		f.changes(fmt.Sprint(i, "/"), 0)
	}
	put("a/y")
	expect("after the folder's version was forgotten", 2, 3, true)
	long := strings.Repeat("x", 1<<10)
	for range journalLimit >> 10 {
		put("a/" + long)
	}
	expect("beyond the limit of one", 2, 0, false)
	since := index
	for i := range journalsLimit >> 10 {
		put(fmt.Sprint(i, "/", long))
	}
	put("a/z")
	expect("beyond the limit of all", since, 0, false)
	f.replace(index+1, func() {})
	expect("across a restore", index, 0, false)
}
