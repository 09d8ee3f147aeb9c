package redis

import (
	"bufio"
	"bytes"
	"errors"
	"net"
	"strconv"
)

// The limits for all replies on one connection. The largest reply is CLIENT LIST, with about 400 bytes a client.
const (
	maxReplyBytes = 32 << 20
	maxReplyItems = 10_000
)

var errReplyTooLarge = errors.New("the database's response is too large")

// limitedConn checks the lengths in replies before the client library sees them, because the library allocates
// whatever length a peer announces.
type limitedConn struct {
	net.Conn
	reader       *bufio.Reader
	line         []byte // the unread rest of a checked line
	body         int    // unread bytes of a bulk string
	bytes, items int    // what the limits still allow
}

func limitReplies(conn net.Conn) *limitedConn {
	return &limitedConn{Conn: conn, reader: bufio.NewReader(conn), bytes: maxReplyBytes, items: maxReplyItems}
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if len(c.line) == 0 && c.body == 0 {
		if err := c.nextLine(); err != nil {
			return 0, err
		}
	}

	if len(c.line) > 0 {
		n := copy(p, c.line)
		c.line = c.line[n:]
		return n, nil
	}

	n, err := c.reader.Read(p[:min(len(p), c.body)])
	c.body -= n
	return n, err
}

// nextLine reads a value's header line, and deducts the announced length from the limits.
func (c *limitedConn) nextLine() error {
	line, err := c.reader.ReadSlice('\n')
	if err != nil {
		return err
	}

	isString, isArray := line[0] == '$', line[0] == '*'
	if isString || isArray {
		left := &c.items
		if isString {
			left = &c.bytes
		}

		n, err := strconv.Atoi(string(bytes.TrimSpace(line[1:])))
		if err != nil || n > *left {
			return errReplyTooLarge
		}
		*left -= max(n, 0) // a null has the length -1
		if isString && n >= 0 {
			c.body = n + len("\r\n")
		}
	}

	c.line = line
	return nil
}
