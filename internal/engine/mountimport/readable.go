package mountimport

import "encoding/json"

// Readable converts an engine's binary storage values to and from a human-readable format, for exports.
type Readable interface {
	// Show returns the readable format of the value stored at key, or nil if the value is already text.
	Show(key string, value []byte) json.RawMessage
	// Pack is the inverse of Show. Given the output of Show, it returns exactly the bytes that were stored.
	Pack(record json.RawMessage) ([]byte, error)
}
