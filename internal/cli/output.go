package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/ryanuber/columnize"
	"sigs.k8s.io/yaml"
)

// cellDelimiter parts the cells of a row for columnize. A control character, because the cells are
// secrets and may hold anything that can be typed.
const cellDelimiter = "\x1f"

// row joins the cells of one table row.
func row(cells ...any) string {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = strings.ReplaceAll(fmt.Sprint(cell), cellDelimiter, " ")
	}
	return strings.Join(texts, cellDelimiter)
}

// columns aligns rows as Vault does: four spaces between columns, "n/a" for an empty cell.
func columns(rows []string) string {
	return columnize.Format(rows, &columnize.Config{
		Delim:  cellDelimiter,
		Glue:   "    ",
		Empty:  "n/a",
		NoTrim: true,
	})
}

// table is columns with its first row underlined.
func table(rows []string) string {
	heads := strings.Split(rows[0], cellDelimiter)
	for i, head := range heads {
		heads[i] = strings.Repeat("-", len(head))
	}
	return columns(slices.Insert(slices.Clone(rows), 1, strings.Join(heads, cellDelimiter)))
}

// screen writes what a command answers, in the form that its flags ask for.
type screen struct {
	IO
	options *options
}

func (s *screen) println(text string) { fmt.Fprintln(s.Stdout, text) }

func (s *screen) printf(format string, args ...any) { fmt.Fprintf(s.Stdout, format+"\n", args...) }

// isTable tells whether a person reads the output.
func (s *screen) isTable() bool { return s.options.format == "table" }

// print writes value as JSON or YAML if that was asked for, and otherwise the text that asTable makes.
func (s *screen) print(value any, asTable func() string) error {
	switch s.options.format {
	case "json":
		text, err := json.MarshalIndent(value, "", "  ")
		if err != nil {
			return usagef("Error formatting the response as JSON: %w", err)
		}
		s.println(string(text))
	case "yaml":
		text, err := yaml.Marshal(value)
		if err != nil {
			return usagef("Error formatting the response as YAML: %w", err)
		}
		s.println(strings.TrimSpace(string(text)))
	case "raw":
		return usagef("Only \"vault read\" supports -format=raw: use table, json or yaml.")
	default:
		if text := asTable(); text != "" {
			s.println(text)
		}
	}
	return nil
}

// success prints a sentence for a person; machines read the exit code.
func (s *screen) success(format string, args ...any) {
	if s.isTable() {
		s.printf("Success! "+format, args...)
	}
}

// warnings prints what the server warned of. They go to stderr, so that piped output stays clean.
func (s *screen) warnings(texts []string) {
	if len(texts) == 0 || !s.isTable() {
		return
	}
	var b strings.Builder
	b.WriteString("WARNING! The server says:\n")
	for _, text := range texts {
		for i, line := range strings.Split(wrap(text, 76), "\n") {
			if i == 0 {
				b.WriteString("\n  * " + line)
			} else {
				b.WriteString("\n    " + line)
			}
		}
		b.WriteString("\n")
	}
	s.complain(ansiYellow, b.String())
}

// keyValue is a two-column table under Key and Value.
func keyValue(rows ...string) string {
	return table(append([]string{row("Key", "Value")}, rows...))
}

// mapRows are the rows of a map, its keys in order, durations readable.
func (s *screen) mapRows(data map[string]any) []string {
	rows := make([]string, 0, len(data))
	for _, key := range sortedKeys(data) {
		rows = append(rows, row(s.outName(key), humanField(key, data[key])))
	}
	return rows
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
