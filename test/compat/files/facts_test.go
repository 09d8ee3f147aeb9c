package files_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/test/helpers/jsonshape"
)

// formats name the values that vary between runs. Earlier entries take precedence.
var formats = []struct {
	name    string
	pattern *regexp.Regexp
}{
	{"<token>", regexp.MustCompile(`hvs\.[\w-]{24,}`)},
	{"<hmac>", regexp.MustCompile(`hmac-sha256:[0-9a-f]{64}`)},
	{"<sha256>", regexp.MustCompile(`[0-9a-f]{64}`)},
	{"<uuid>", regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)},
	{"<rfc3339>", regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z`)},
	{"<time>", regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z`)},
	{"<nanoseconds>", regexp.MustCompile(`\d{19}`)},
	{"<writer>_<schedule>_<index>", regexp.MustCompile(`[0-9a-f]{8}-?[0-9a-f]{8}_[0-9a-f]{8}_\d+`)},
	{"<address>", regexp.MustCompile(`127\.0\.0\.1:\d+`)},
}

var onlyFormat = regexp.MustCompile(`^<\w+>$`)

// mask replaces the values in text that vary with the names of their formats.
func (r *run) mask(text string) string {
	text = strings.ReplaceAll(text, r.dir, "$DIR")
	for _, f := range formats {
		text = f.pattern.ReplaceAllLiteralString(text, f.name)
	}
	return text
}

func (r *run) fact(format string, args ...any) {
	r.facts = append(r.facts, r.mask(fmt.Sprintf(format, args...)))
}

// factIf adds a property only if it is true, so that a later release may gain it.
func (r *run) factIf(isTrue bool, format string, args ...any) {
	if isTrue {
		r.fact(format, args...)
	}
}

// describeModes adds the name and mode of each file, and of everything in each directory.
func (r *run) describeModes(names ...string) {
	r.Helper()
	for _, name := range names {
		r.check(fs.WalkDir(os.DirFS(r.dir), name, func(path string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}

			info, err := entry.Info()
			if err != nil {
				return err
			}

			r.fact("%s has mode %v", path, info.Mode()&^fs.ModeSetgid) // a directory inherits that bit
			return nil
		}))
	}
}

// describeText adds a file's mode and exact content, including any final newline.
func (r *run) describeText(name string) {
	r.Helper()
	r.describeModes(name)
	r.fact("%s contains %q", name, r.readFile(name))
}

// describeJSON adds a document's fields, their types and known formats, and the values of the fields named in constants.
func (r *run) describeJSON(subject string, text []byte, constants ...string) {
	r.Helper()
	var document any
	if err := json.Unmarshal(text, &document); err != nil {
		r.Fatalf("%s is not JSON: %v\n%s", subject, err, text)
	}

	for _, line := range jsonshape.Of(document) {
		r.fact("%s %s", subject, line)
	}
	r.describeValues(subject+" $", "", document, constants)
}

func (r *run) describeValues(path, name string, value any, constants []string) {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			r.describeValues(path+"."+name, name, member, constants)
		}

	case []any:
		for _, element := range value {
			r.describeValues(path+"[]", name, element, constants)
		}

	case string, float64, bool:
		text := r.mask(fmt.Sprint(value))
		kind := strings.TrimPrefix(jsonshape.Of(value)[0], "$: ")
		r.factIf(onlyFormat.MatchString(text) || slices.Contains(constants, name), "%s: %s = %s", path, kind, text)
	}
}

func lines(text []byte) []string {
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}
