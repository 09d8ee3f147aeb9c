package ldapconn

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
)

// The library copies a BER element's content into each of its ancestors, and allocates about elementCost bytes besides.
// So MaxBytes alone would let a directory take gigabytes.
const (
	elementCost    = 512
	maxMessageCost = 32 << 20 // bytes to decode one message
	maxElements    = 200_000  // per connection, because a search keeps its results; a group has about ten
	// embeddedCost is the cost per byte outside a search entry. The library decodes some strings there as BER, 1,000 levels deep.
	embeddedCost = 1000
)

// Parts of a BER header.
const (
	constructedBit = 0x20
	multiByteTag   = 0x1f
	longLengthBit  = 0x80
	searchEntryTag = 0x64
)

var (
	errMalformed  = errors.New("the response is not valid LDAP: check the scheme and port in url")
	errTooComplex = errors.New("the directory's response needs too much memory: narrow the search filters")
)

// IsTooComplex reports whether a response exceeded the limits. The library keeps only the text of a read error.
func IsTooComplex(err error) bool {
	return err != nil && strings.Contains(err.Error(), errTooComplex.Error())
}

// checkedConn passes on only messages that the library can decode in bounded memory. It never reads past a message's end.
type checkedConn struct {
	net.Conn
	message  bytes.Buffer // checked, and not yet read
	cost     int64        // of the current message
	elements int
}

// Read implements io.Reader.
func (c *checkedConn) Read(p []byte) (int, error) {
	if c.message.Len() == 0 {
		if err := c.receive(); err != nil {
			c.message.Reset()
			return 0, err
		}
	}
	return c.message.Read(p)
}

// receive reads and checks the next message.
func (c *checkedConn) receive() error {
	_, length, err := readHeader(io.TeeReader(c.Conn, &c.message))
	if err != nil {
		return err
	}

	start := c.message.Len()
	if _, err := io.CopyN(&c.message, c.Conn, int64(length)); err != nil {
		return err
	}

	c.cost = int64(length)
	return c.charge(c.message.Bytes()[start:], true, false)
}

// charge counts the elements in content against the limits. At the top level, the second element is the operation.
func (c *checkedConn) charge(content []byte, topLevel, inEntry bool) error {
	rest := bytes.NewBuffer(content)
	for i := 0; rest.Len() > 0; i++ {
		tag, length, err := readHeader(rest)
		if err != nil || length > rest.Len() {
			return errMalformed
		}
		inner := rest.Next(length)
		constructed := tag&constructedBit != 0

		c.elements++
		c.cost += elementCost + int64(length)
		if !constructed && !inEntry {
			c.cost += embeddedCost * int64(length)
		}
		if c.cost > maxMessageCost || c.elements > maxElements {
			return errTooComplex
		}

		if constructed {
			isEntry := topLevel && i == 1 && tag == searchEntryTag
			if err := c.charge(inner, false, inEntry || isEntry); err != nil {
				return err
			}
		}
	}
	return nil
}

// readHeader reads a BER header. LDAP has no multi-byte tags, and forbids indefinite lengths (RFC 4511, section 5.1).
func readHeader(r io.Reader) (tag byte, length int, err error) {
	var start [2]byte
	if _, err := io.ReadFull(r, start[:]); err != nil {
		return 0, 0, err
	}
	tag, size := start[0], start[1]
	isIndefinite := size == longLengthBit
	if tag&multiByteTag == multiByteTag || isIndefinite {
		return 0, 0, errMalformed
	}
	if size < longLengthBit {
		return tag, int(size), nil
	}

	// In the long form, the low bits of size count the big-endian bytes of the length.
	digits := make([]byte, size-longLengthBit)
	if _, err := io.ReadFull(r, digits); err != nil {
		return 0, 0, err
	}
	for _, digit := range digits {
		if length >= MaxBytes>>8 {
			return 0, 0, errTooComplex
		}
		length = length<<8 | int(digit)
	}
	return tag, length, nil
}
