package kv

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

// mergeEdits returns the file to edit: indented JSON with both sides' changes to base. A key that they changed differently
// gets Git's conflict markers. Those are not JSON, so nothing can be stored until the user has chosen.
func mergeEdits(base, yours, theirs map[string]any) string {
	all := map[string]any{}
	maps.Copy(all, yours)
	maps.Copy(all, theirs)

	var conflicts []string
	var merged strings.Builder
	for _, key := range cli.SortedKeys(all) {
		old := jsonMember(base, key)
		your := jsonMember(yours, key)
		their := jsonMember(theirs, key)
		switch {
		case your == old:
			merged.WriteString(their)
		case their == old, their == your:
			merged.WriteString(your)
		default:
			conflicts = append(conflicts, key)
		}
	}

	var marked strings.Builder
	for i, key := range conflicts {
		your, their := jsonMember(yours, key), jsonMember(theirs, key)
		if i == len(conflicts)-1 && merged.Len() == 0 {
			your, their = withoutLastComma(your), withoutLastComma(their)
		}
		marked.WriteString("<<<<<<< your edit\n" + your + "=======\n" + their + ">>>>>>> now on the server\n")
	}
	return "{\n" + marked.String() + withoutLastComma(merged.String()) + "}\n"
}

// jsonMember returns the lines of one key of object, with a final comma, or "" if the key is missing.
func jsonMember(object map[string]any, key string) string {
	value, ok := object[key]
	if !ok {
		return ""
	}

	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(map[string]any{key: value}) // the value was decoded from JSON
	return strings.TrimSuffix(strings.TrimPrefix(text.String(), "{\n"), "\n}\n") + ",\n"
}

func withoutLastComma(members string) string {
	if members == "" {
		return ""
	}
	return strings.TrimSuffix(members, ",\n") + "\n"
}

// parseEdits returns the data in an edited file, or nil if the file is blank.
func parseEdits(content []byte) (map[string]any, error) {
	text, err := usertext.Decode(content)
	if err != nil {
		return nil, err
	}
	text = usertext.Lines(text)
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}

	for i, line := range strings.Split(text, "\n") {
		if strings.HasPrefix(line, "<<<<<<<") || strings.HasPrefix(line, "=======") || strings.HasPrefix(line, ">>>>>>>") {
			return nil, fmt.Errorf("line %d has a conflict marker: keep one side of the conflict, and delete the markers", i+1)
		}
	}

	data, err := usertext.Object(text)
	if err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := checkUniqueKeys(decoder, text); err != nil {
		return nil, err
	}
	return data, nil
}

// checkUniqueKeys consumes one value of text. Of two equal keys, encoding/json would silently keep the last.
func checkUniqueKeys(decoder *json.Decoder, text string) error {
	first, err := decoder.Token()
	if err != nil {
		return err
	}
	if _, isContainer := first.(json.Delim); !isContainer {
		return nil
	}

	seen := map[json.Token]bool{}
	for decoder.More() {
		if first == json.Delim('{') {
			key, err := decoder.Token()
			if err != nil {
				return err
			}
			if seen[key] {
				line := strings.Count(text[:decoder.InputOffset()], "\n") + 1
				return fmt.Errorf("line %d repeats the key %q: keep only one", line, key)
			}
			seen[key] = true
		}

		if err := checkUniqueKeys(decoder, text); err != nil {
			return err
		}
	}

	_, err = decoder.Token() // the closing bracket
	return err
}
