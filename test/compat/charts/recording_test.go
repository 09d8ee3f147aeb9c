package charts

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

// An origin is a release with a set of values.
type origin struct{ release, set string }

type recording map[origin]facts

// String prints each fact once. A paragraph begins with lines of "@ RELEASES: SETS", and lists their shared facts, indented below each object.
func (r recording) String() string {
	origins := map[string][]origin{}
	for from, found := range r {
		for fact := range found {
			origins[fact] = append(origins[fact], from)
		}
	}

	paragraphs := map[string][]string{}
	for _, fact := range slices.Sorted(maps.Keys(origins)) {
		heading := formatOrigins(origins[fact])
		paragraphs[heading] = append(paragraphs[heading], fact)
	}

	var out strings.Builder
	for _, heading := range slices.Sorted(maps.Keys(paragraphs)) {
		out.WriteString("\n" + heading)
		previous := ""
		for _, fact := range paragraphs[heading] {
			object, rest, _ := strings.Cut(fact, " ")
			if object != previous {
				out.WriteString(object + "\n")
			}
			out.WriteString(" " + rest + "\n")
			previous = object
		}
	}
	return out.String()
}

func formatOrigins(origins []origin) string {
	releases := map[string]string{}
	for _, release := range former.Releases() {
		for _, from := range origins {
			if from.release == release {
				releases[from.set] += " " + release
			}
		}
	}

	sets := map[string]string{}
	for _, set := range slices.Sorted(maps.Keys(releases)) {
		sets[releases[set]] += " " + set
	}

	var out strings.Builder
	for _, shared := range slices.Sorted(maps.Keys(sets)) {
		fmt.Fprintf(&out, "@%s:%s\n", shared, sets[shared])
	}
	return out.String()
}

func writeRecording(t *testing.T, chartName string, r recording) {
	text := "# Recorded from the releases by go test ./test/compat/charts -record. Do not edit.\n" + r.String()
	if err := os.WriteFile(filepath.Join("testdata", chartName+".txt"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readRecording(t *testing.T, chartName string) recording {
	data, err := os.ReadFile(filepath.Join("testdata", chartName+".txt"))
	if err != nil {
		t.Fatal(err)
	}

	r := recording{}
	var origins []origin
	var object string
	for line := range strings.SplitSeq(string(data), "\n") {
		switch {
		case line == "":
			origins = nil
		case line[0] == '#':
		case line[0] == '@':
			origins = append(origins, parseOrigins(line[1:])...)
		case line[0] != ' ':
			object = line
		default:
			for _, from := range origins {
				if r[from] == nil {
					r[from] = facts{}
				}
				r[from][object+line] = true
			}
		}
	}
	return r
}

func parseOrigins(line string) (origins []origin) {
	releases, sets, _ := strings.Cut(line, ":")
	for release := range strings.FieldsSeq(releases) {
		for set := range strings.FieldsSeq(sets) {
			origins = append(origins, origin{release, set})
		}
	}
	return origins
}
