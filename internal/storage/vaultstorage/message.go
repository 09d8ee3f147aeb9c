package vaultstorage

import "google.golang.org/protobuf/encoding/protowire"

// message is a Protocol Buffers message, parsed one level deep.
type message []messageField

type messageField struct {
	number protowire.Number
	bytes  []byte
	varint uint64
}

// maxFields limits the memory used to parse a message.
const maxFields = 1 << 17

// parseMessage returns false if b is malformed.
func parseMessage(b []byte) (message, bool) {
	var m message
	for len(b) > 0 {
		number, wireType, n := protowire.ConsumeTag(b)
		if n < 0 || len(m) == maxFields {
			return nil, false
		}
		b = b[n:]

		f := messageField{number: number}
		switch wireType {
		case protowire.BytesType:
			f.bytes, n = protowire.ConsumeBytes(b)
		case protowire.VarintType:
			f.varint, n = protowire.ConsumeVarint(b)
		default:
			n = protowire.ConsumeFieldValue(number, wireType, b)
		}
		if n < 0 {
			return nil, false
		}

		m = append(m, f)
		b = b[n:]
	}
	return m, true
}

// field returns the last field with this number, or the zero value if there is none.
func (m message) field(number protowire.Number) (found messageField) {
	for _, f := range m {
		if f.number == number {
			found = f
		}
	}
	return found
}

// repeated parses the messages in a repeated field.
func (m message) repeated(number protowire.Number) ([]message, bool) {
	var all []message
	for _, f := range m {
		if f.number != number {
			continue
		}
		inner, ok := parseMessage(f.bytes)
		if !ok {
			return nil, false
		}
		all = append(all, inner)
	}
	return all, true
}
