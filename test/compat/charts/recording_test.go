package charts

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

const recordingHeader = "# Recorded from " + former.Commit + " by go test ./test/compat/charts -record. Do not edit.\n"

// A recording has the facts of each set of values.
type recording map[string]facts

// String prints each fact once. A paragraph begins with "@ SETS", and lists their shared facts, indented below each object.
func (r recording) String() string {
	sets := map[string][]string{}
	for _, set := range slices.Sorted(maps.Keys(r)) {
		for fact := range r[set] {
			sets[fact] = append(sets[fact], set)
		}
	}

	paragraphs := map[string][]string{}
	for _, fact := range slices.Sorted(maps.Keys(sets)) {
		heading := "@ " + strings.Join(sets[fact], " ") + "\n"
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

func writeRecording(t *testing.T, chartName string, r recording) {
	text := recordingHeader + r.String()
	if err := os.WriteFile(filepath.Join("testdata", chartName+".txt"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readRecording(t *testing.T, chartName string) recording {
	data, err := os.ReadFile(filepath.Join("testdata", chartName+".txt"))
	if err != nil {
		t.Fatal(err)
	}

	text, isCurrent := strings.CutPrefix(string(data), recordingHeader)
	if !isCurrent {
		t.Fatalf("%s.txt was not recorded from %s; run the tests with -record", chartName, former.Commit)
	}

	r := recording{}
	var sets []string
	var object string
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case line == "":
		case line[0] == '@':
			sets = strings.Fields(line[1:])
		case line[0] != ' ':
			object = line
		default:
			for _, set := range sets {
				if r[set] == nil {
					r[set] = facts{}
				}
				r[set][object+line] = true
			}
		}
	}
	return r
}
