package audit

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// cursor maps each node's ID to a position, a Reason or finished (docs/format/audit.md).
// It is the whole state of a search, so any node can serve the next page.
type cursor map[string]string

const (
	finished       = "finished"
	maxCursorNodes = 256
)

var errCursor = invalidf("cursor must be the \"next\" value of an earlier response")

func (c cursor) String() string {
	text, _ := json.Marshal(c) // strings always encode
	return base64.RawURLEncoding.EncodeToString(text)
}

// parseCursor also accepts the cursor of earlier releases, which is a position on the node self.
func parseCursor(text, self string) (cursor, error) {
	if _, err := parsePosition(text); err == nil {
		return cursor{self: text}, nil
	}

	var c cursor
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(raw, &c) != nil || len(c) == 0 || len(c) > maxCursorNodes {
		return nil, errCursor
	}

	for _, state := range c {
		if _, _, ok := parseDeferred(state); ok {
			continue
		}
		if _, err := parsePosition(state); err != nil && state != finished && explanations[Reason(state)] == "" {
			return nil, errCursor
		}
	}
	return c, nil
}

// position is where a node continues: before offset, in the file with that fingerprint.
type position struct {
	file   uint64
	offset int64
}

func (p position) String() string { return fmt.Sprintf("%x-%x", p.file, p.offset) }

func parsePosition(text string) (position, error) {
	a, b, ok := strings.Cut(text, "-")
	id, err := strconv.ParseUint(a, 16, 64)
	offset, oerr := strconv.ParseInt(b, 16, 64)
	p := position{id, offset}
	if !ok || err != nil || oerr != nil || offset < 0 || p.String() != text {
		return position{}, errCursor
	}
	return p, nil
}

// parseDeferred parses a position that is followed by the time of the node's next match.
func parseDeferred(state string) (p position, nanos int64, ok bool) {
	text, at, _ := strings.Cut(state, "@")
	p, err := parsePosition(text)
	nanos, timeErr := strconv.ParseInt(at, 16, 64)
	return p, nanos, err == nil && timeErr == nil
}

// cursorCipher encrypts a tenant's cursor, whose offsets would reveal the sizes of other tenants' records.
func (s *State) cursorCipher() (cipher.AEAD, error) {
	block, err := aes.NewCipher(salt(s.Key, "cursor"))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
