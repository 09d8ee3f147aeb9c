// Package goapi checks with apidiff that the exported Go names of every release still exist, with compatible types.
// It covers all importable packages outside internal/ and test/, and the internal types that they expose.
//
// The recordings are Go declarations, because export data depends on the toolchain. After a release, run:
//
//	go test ./test/compat/goapi -record
//
// Each paragraph of exceptions.txt is a reason, followed by lines of releases and the exact change that it excuses.
//
// Types of other modules are compared by name only. Behaviour and struct tags are not compared.
package goapi

import (
	"flag"
	"go/token"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

var record = flag.Bool("record", false, "record the releases' declarations from the git history")

func TestReleasedNames(t *testing.T) {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}
	if err := gobuild.TrackSources(); err != nil {
		t.Fatal(err)
	}

	if *record {
		recordReleases(t, root)
	}

	fset := token.NewFileSet()
	recordings := readRecordings(t, fset)
	files := parseModule(t, fset, root, "-mod=readonly")
	dependencies := importDependencies(t, fset, root, append(recordings, files)...)
	current := typeCheck(t, fset, files, dependencies)

	exceptions := readExceptions(t)
	for i, release := range former.Releases() {
		for _, change := range incompatibleChanges(typeCheck(t, fset, recordings[i], dependencies), current) {
			if !exceptions[exception{release, change}] {
				t.Errorf("incompatible with release %s: %s; restore the released declaration", release, change)
			}
			delete(exceptions, exception{release, change})
		}
	}

	for stale := range exceptions {
		t.Errorf("remove the stale exception for %s from exceptions.txt: %s", stale.release, stale.change)
	}
}

type exception struct{ release, change string }

func readExceptions(t *testing.T) map[exception]bool {
	t.Helper()
	text, err := os.ReadFile("exceptions.txt")
	if err != nil {
		t.Fatal(err)
	}

	exceptions := map[exception]bool{}
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		reason, lines, _ := strings.Cut(paragraph, "\n")
		if !strings.HasPrefix(reason, "# ") {
			t.Fatalf("exceptions.txt: write a reason above %q", reason)
		}

		for line := range strings.Lines(lines) {
			releases, change, _ := strings.Cut(strings.TrimSpace(line), " ")
			for release := range strings.SplitSeq(releases, ",") {
				exceptions[exception{release, change}] = true
			}
		}
	}
	return exceptions
}

func incompatibleChanges(released, current api) []string {
	var changes []string
	add := func(path, message string) {
		changes = append(changes, strings.ReplaceAll(path+": "+message, module, ""))
	}

	for path, old := range released {
		if current[path] == nil {
			add(path, "package removed")
			continue
		}
		if current[path].Name() != old.Name() {
			add(path, "package renamed")
		}
		for _, change := range apidiff.Changes(old, current[path]).Changes {
			if !change.Compatible {
				add(path, change.Message)
			}
		}
	}
	slices.Sort(changes)
	return slices.Compact(changes)
}
