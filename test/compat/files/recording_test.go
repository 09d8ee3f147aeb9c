package files_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/jsonshape"
)

// heading starts a line that lists the releases which share the facts below it.
const heading = "## "

func (s scenario) file() string { return filepath.Join("testdata", s.name+".txt") }

// load returns the recorded facts of each release.
func (s scenario) load(t *testing.T) map[string][]string {
	text, err := os.ReadFile(s.file())
	if err != nil {
		t.Fatalf("%v: run this test with -record", err)
	}

	recorded := map[string][]string{}
	var releases []string
	for _, line := range lines(text) {
		if names, ok := strings.CutPrefix(line, heading); ok {
			releases = strings.Fields(names)
			continue
		}
		for _, release := range releases {
			recorded[release] = append(recorded[release], line)
		}
	}
	return recorded
}

func (s scenario) record(t *testing.T) {
	releasesOf := map[string][]string{}
	for _, release := range s.releases() {
		var facts []string
		t.Run(release, func(t *testing.T) { facts = s.observeRelease(t, release) })
		if len(facts) == 0 {
			t.Fatalf("release %s did not finish, so the recording is unchanged", release)
		}

		for _, fact := range withoutImplied(facts) {
			releasesOf[fact] = append(releasesOf[fact], release)
		}
	}

	sections := map[string]string{}
	for _, fact := range slices.Sorted(maps.Keys(releasesOf)) {
		sections[strings.Join(releasesOf[fact], " ")] += fact + "\n"
	}

	var text []byte
	for _, releases := range slices.Sorted(maps.Keys(sections)) {
		text = fmt.Appendf(text, "%s%s\n%s", heading, releases, sections[releases])
	}
	if err := os.WriteFile(s.file(), text, 0o644); err != nil {
		t.Fatal(err)
	}
}

// observeRelease runs a release twice, because a fact that varies would make the check flaky.
func (s scenario) observeRelease(t *testing.T, release string) []string {
	binDir := t.TempDir()
	for _, name := range []string{"strongroom", "vault"} {
		if err := os.Symlink(former.Release(t, release), filepath.Join(binDir, name)); err != nil {
			t.Fatal(err)
		}
	}

	first, second := s.observe(t, binDir, nil), s.observe(t, binDir, nil)
	if !slices.Equal(first, second) {
		t.Fatalf("the facts of %s vary; mask them, or wait for them:\n%q\n%q", release, jsonshape.Lost(first, second), jsonshape.Lost(second, first))
	}
	return first
}

// withoutImplied omits the type of a JSON field if another fact gives its value or one of its members.
func withoutImplied(facts []string) []string {
	return slices.DeleteFunc(slices.Clone(facts), func(fact string) bool {
		prefix := fact + " = "
		if path, ok := strings.CutSuffix(fact, ": object"); ok {
			prefix = path + "."
		} else if path, ok := strings.CutSuffix(fact, ": array"); ok {
			prefix = path + "[]"
		}
		return slices.ContainsFunc(facts, func(other string) bool { return strings.HasPrefix(other, prefix) })
	})
}
