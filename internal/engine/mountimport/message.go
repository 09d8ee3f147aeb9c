package mountimport

import (
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrMessage means that a value is not a Protocol Buffers message.
var ErrMessage = Malformed("a stored message")

// Field is one field of a Protocol Buffers message. A field holds either a number or bytes.
type Field struct {
	ID     int
	Number uint64
	Bytes  []byte
}

// EachField calls visit for each field of a Protocol Buffers message, in order. It skips fixed-width fields, because the imported
// records do not use them.
func EachField(b []byte, visit func(f Field) error) error {
	for len(b) > 0 {
		id, wireType, n := protowire.ConsumeTag(b)
		if n < 0 {
			return ErrMessage
		}
		b = b[n:]

		f := Field{ID: int(id)}
		switch wireType {
		case protowire.VarintType:
			f.Number, n = protowire.ConsumeVarint(b)
		case protowire.BytesType:
			f.Bytes, n = protowire.ConsumeBytes(b)
		default:
			n = protowire.ConsumeFieldValue(id, wireType, b)
			if n < 0 {
				return ErrMessage
			}
			b = b[n:]
			continue
		}
		if n < 0 {
			return ErrMessage
		}
		b = b[n:]

		if err := visit(f); err != nil {
			return err
		}
	}
	return nil
}

// Nanoseconds decodes a Timestamp or Duration message. A timestamp counts from the Unix epoch. A value that overflows an int64
// becomes math.MaxInt64.
func (f Field) Nanoseconds() (int64, error) {
	var seconds, nanos int64
	err := EachField(f.Bytes, func(f Field) error {
		switch f.ID {
		case 1:
			seconds = int64(f.Number)
		case 2:
			nanos = int64(f.Number)
		}
		return nil
	})

	const maxSeconds = math.MaxInt64 / int64(time.Second)
	if seconds >= maxSeconds || seconds <= -maxSeconds {
		return math.MaxInt64, err
	}
	return seconds*int64(time.Second) + nanos, err
}

// MapEntry decodes an entry of a map<string, string> field.
func (f Field) MapEntry() (key, value string, err error) {
	err = EachField(f.Bytes, func(f Field) error {
		switch f.ID {
		case 1:
			key = string(f.Bytes)
		case 2:
			value = string(f.Bytes)
		}
		return nil
	})
	return key, value, err
}
