package audit

import (
	"index/suffixarray"
	"slices"
	"strconv"
	"strings"
)

const (
	// minEcho is the length of the shortest value that is searched for. Shorter ones occur in ordinary words.
	minEcho = 4
	// maxMessage bounds an error, or all warnings together, before and after hashing. Longer ones are hashed whole.
	maxMessage = 8 << 10
)

// echoFilter finds the values of a request in errors and warnings. A message that quotes
// bad input must not reveal a secret that was sent in the wrong field.
type echoFilter struct {
	index   *suffixarray.Index // of the messages
	matches []match            // by offset
}

// match is the longest value that starts at an offset of the messages.
type match struct {
	length int
	value  *echoedValue
}

// echoedValue is a value of the request. It is hashed once, however often it is quoted.
type echoedValue struct{ text, hash string }

// redactMessages returns messages with hashes in place of the request's values.
// It searches only the original messages, never its own output, so its cost is linear in the request's size.
func (r *recorder) redactMessages(q *Request, messages ...string) []string {
	if r.settings.raw || len(messages) == 0 {
		return messages
	}

	joined := strings.Join(messages, "")
	if len(joined) <= maxMessage {
		f := echoFilter{index: suffixarray.New([]byte(joined)), matches: make([]match, len(joined))}
		seen := map[string]bool{}
		r.eachValue(q, func(value string) {
			if len(value) >= minEcho && !seen[value] {
				seen[value] = true
				f.recordMatches(value)
			}
		})

		if out, ok := f.replace(r.hash, messages); ok {
			return out
		}
	}

	return []string{string(r.hash.append(nil, strings.Join(messages, "\n")))}
}

// eachValue calls visit with each value of q that the audit log hashes, and with each item of a list.
func (r *recorder) eachValue(q *Request, visit func(string)) {
	withItems := func(value string) {
		visit(value)
		for item := range strings.FieldsFuncSeq(value, func(c rune) bool { return c == ',' || c == '\n' }) {
			visit(item)
		}
	}

	plain := q.exemptKeys(q.Plain)
	visit(q.ClientToken)
	if isObject(q.Body) {
		w := walker{r: r, plain: plain, visit: withItems}
		w.append(nil, q.Body) // only for its calls of visit
	}
	for name, values := range q.Query {
		if !slices.Contains(plain, name) {
			withItems(strings.Join(values, ","))
		}
	}
}

// recordMatches records where the messages quote value.
func (f *echoFilter) recordMatches(value string) {
	echoed := &echoedValue{text: value}
	for _, form := range quotedForms(value) {
		if len(form) < minEcho || len(form) > len(f.matches) {
			continue
		}
		for _, offset := range f.index.Lookup([]byte(form), -1) {
			if len(form) > f.matches[offset].length {
				f.matches[offset] = match{len(form), echoed}
			}
		}
	}
}

// quotedForms returns the spellings in which a message may quote value.
func quotedForms(value string) []string {
	trimmed := strings.TrimSpace(value)
	forms := []string{value, trimmed, strings.ToLower(value), strings.ToLower(trimmed)}
	if scheme, rest, ok := strings.Cut(trimmed, ":"); ok { // as a parsed URL prints
		forms = append(forms, strings.ToLower(scheme)+":"+rest)
	}
	slices.Sort(forms)
	forms = slices.Compact(forms)

	for _, form := range forms {
		quoted := strconv.Quote(form)
		if escaped := quoted[1 : len(quoted)-1]; len(escaped) > len(form) {
			forms = append(forms, escaped)
		}
	}
	return forms
}

// replace returns messages with a hash for each match, or false if they grow past maxMessage.
// Matches that overlap each get a hash, so that no part of either remains.
func (f *echoFilter) replace(h *hasher, messages []string) ([]string, bool) {
	out := make([]string, len(messages))
	offset, hiddenUntil := 0, 0 // in the joined messages
	size := 0                   // of the output
	for i, message := range messages {
		var b []byte
		for _, c := range []byte(message) {
			m := f.matches[offset]
			hidesMore := m.length > 0 && offset+m.length > hiddenUntil
			if hidesMore {
				if m.value.hash == "" {
					m.value.hash = string(h.append(nil, m.value.text))
				}
				b = append(b, m.value.hash...)
				hiddenUntil = offset + m.length
			} else if offset >= hiddenUntil {
				b = append(b, c)
			}

			offset++
			if size+len(b) > maxMessage {
				return nil, false
			}
		}

		out[i] = string(b)
		size += len(b)
	}
	return out, true
}
