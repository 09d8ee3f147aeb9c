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

func parseCursor(text string) (cursor, error) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, errCursor
	}
	var c cursor
	if err := json.Unmarshal(raw, &c); err != nil {
		return nil, errCursor
	}
	if len(c) == 0 || len(c) > maxCursorNodes {
		return nil, errCursor
	}

	for _, state := range c {
		if _, _, ok := parseDeferred(state); ok {
			continue
		}
		if state == finished || isReason(state) {
			continue
		}
		if _, err := parsePosition(state); err != nil {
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
	fileText, offsetText, ok := strings.Cut(text, "-")
	if !ok {
		return position{}, errCursor
	}
	id, err := strconv.ParseUint(fileText, 16, 64)
	if err != nil {
		return position{}, errCursor
	}
	offset, err := strconv.ParseInt(offsetText, 16, 64)
	if err != nil || offset < 0 {
		return position{}, errCursor
	}

	p := position{id, offset}
	if p.String() != text { // only the canonical spelling is valid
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
