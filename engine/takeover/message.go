package takeover

import (
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrMessage: a value is no message of Protocol Buffers.
var ErrMessage = Malformed("a stored message")

// Field is a field of a stored message: a number or bytes.
type Field struct {
	ID     int
	Number uint64
	Bytes  []byte
}

// Message calls field with the fields of a message of Protocol Buffers, in their
// order. Those of fixed width are left out: no record that is read has any.
func Message(b []byte, visit func(f Field) error) error {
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
			if n = protowire.ConsumeFieldValue(id, wireType, b); n < 0 {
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

// Nanoseconds is a timestamp, since 1970, or a duration: both are seconds and nanoseconds. What int64 does not hold is the most that it does.
func (f Field) Nanoseconds() (int64, error) {
	var seconds, nanos int64
	err := Message(f.Bytes, func(f Field) error {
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

// Pair is an entry of a map from text to text.
func (f Field) Pair() (key, value string, err error) {
	err = Message(f.Bytes, func(f Field) error {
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
