package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// KVTree is the recursive listing of a folder.
type KVTree struct {
	Names    []string // of secrets: sorted, and relative to the folder
	Unlisted []error  // one for each subfolder or name that is left out
}

// A KVWalker lists a folder and its subfolders, level by level.
type KVWalker struct {
	// List returns the entries of a folder, which is relative to the root. It is called concurrently, but first with "" alone.
	List func(folder string) ([]string, error)
	// IsFatal reports whether a subfolder's error stops the walk. If it is nil, all do.
	IsFatal func(error) bool
	// IsUsable, if set, leaves out more entries than those that no URL can express.
	IsUsable func(entry string) bool
	// Progress, if set, gets the number of secrets found so far.
	Progress func(found int)
	// Visit, if set, gets the secrets of each level before the next is listed, also those found before a fatal error.
	Visit func(names []string) error
}

// Walk returns the tree below root. Any error of root itself is fatal.
func (w KVWalker) Walk(root KVPath) (KVTree, error) {
	type listing struct {
		folder  string
		entries []string
	}
	list := func(folder string) (listing, error) {
		entries, err := w.List(folder)
		return listing{folder, entries}, err
	}

	var tree KVTree
	subfolders := []string{""}
	collect := func(l listing, err error) {
		if err != nil {
			tree.Unlisted = append(tree.Unlisted, err)
			return
		}

		for _, entry := range l.entries {
			name := l.folder + entry
			switch {
			case !w.isAddressable(entry):
				tree.Unlisted = append(tree.Unlisted, fmt.Errorf("cannot use %s: a URL cannot express its name", root.Child(name)))
			case strings.HasSuffix(entry, "/"):
				subfolders = append(subfolders, name)
			default:
				tree.Names = append(tree.Names, name)
			}
		}
		if w.Progress != nil {
			w.Progress(len(tree.Names))
		}
	}

	for len(subfolders) > 0 {
		level := subfolders
		subfolders = nil

		isFatal := func(err error) bool { return level[0] == "" || w.IsFatal == nil || w.IsFatal(err) }
		known := len(tree.Names)
		listErr := ForEach(level, list, collect, isFatal)
		if w.Visit != nil {
			if err := w.Visit(tree.Names[known:]); err != nil {
				return KVTree{}, err
			}
		}
		if listErr != nil {
			return KVTree{}, listErr
		}
	}
	slices.Sort(tree.Names)
	return tree, nil
}

// isAddressable reports whether a request for a listed entry would reach it. The client cleans URLs, so it could reach another path.
func (w KVWalker) isAddressable(entry string) bool {
	name := strings.TrimSuffix(entry, "/")
	isClean := !slices.Contains([]string{"", ".", ".."}, name) && !strings.Contains(name, "/")
	return isClean && (w.IsUsable == nil || w.IsUsable(entry))
}

// Workers bounds the requests in flight, and so the secrets in memory.
const Workers = 8

// ForEach calls work concurrently, and passes the results to collect, one at a time and in the order of names.
// After a fatal error, it finishes the calls in flight, and returns the first such error in that order.
func ForEach[R any](names []string, work func(name string) (R, error), collect func(R, error), isFatal func(error) bool) error {
	var (
		mu                 sync.Mutex
		started, collected int
		waiting            = map[int]func(){}
		isStopped          bool
		firstFatal         error
	)
	claim := func() (index int, ok bool) {
		mu.Lock()
		defer mu.Unlock()

		if isStopped || started == len(names) {
			return 0, false
		}
		started++
		return started - 1, true
	}
	finish := func(index int, result R, err error) {
		mu.Lock()
		defer mu.Unlock()

		stops := err != nil && isFatal(err)
		isStopped = isStopped || stops
		waiting[index] = func() {
			if stops && firstFatal == nil {
				firstFatal = err
			}
			collect(result, err)
		}
		for ; waiting[collected] != nil; collected++ {
			waiting[collected]()
			delete(waiting, collected)
		}
	}

	var workers sync.WaitGroup
	for range Workers {
		workers.Go(func() {
			for index, ok := claim(); ok; index, ok = claim() {
				result, err := work(names[index])
				finish(index, result, err)
			}
		})
	}
	workers.Wait()
	return firstFatal
}
