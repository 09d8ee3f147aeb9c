package mysql

import (
	"database/sql/driver"
	"errors"
	"net"
	"reflect"
)

// The first byte of a response's packet.
const (
	okPacket       = 0x00
	threeByteCount = 0xfd
	eightByteCount = 0xfe
)

const packetHeaderSize = 4

// limitColumns makes conn refuse results with more than 65,535 columns. The driver allocates as many as the peer announces,
// and running out of memory kills the process. The driver has no hook above TLS, so this replaces an unexported field.
func limitColumns(conn driver.Conn) error {
	field := reflect.ValueOf(conn).Elem().FieldByName("netConn")
	if !field.IsValid() || field.Type() != reflect.TypeFor[net.Conn]() {
		return errors.New("this build has an unsupported MySQL driver: build with the version in Strongroom's go.mod")
	}

	wire := (*net.Conn)(field.Addr().UnsafePointer())
	*wire = &columnLimitConn{Conn: *wire}
	return nil
}

// columnLimitConn checks the column count of a response's first result set. The driver skips later ones without allocating.
type columnLimitConn struct {
	net.Conn
	header  []byte // of the current packet, as far as it has arrived
	skip    int    // bytes until the next packet
	checked bool   // the column count has passed
}

// Write starts a new response. The driver writes only when it has no unread bytes.
func (c *columnLimitConn) Write(p []byte) (int, error) {
	c.header = c.header[:0]
	c.skip = 0
	c.checked = false
	return c.Conn.Write(p)
}

// Read inspects the first byte after each packet header, until one is a column count. It skips OK packets.
func (c *columnLimitConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	for _, b := range p[:n] {
		switch {
		case c.checked:
			return n, err
		case c.skip > 0:
			c.skip--
		case len(c.header) < packetHeaderSize:
			c.header = append(c.header, b)
		case b == threeByteCount, b == eightByteCount:
			return 0, errTooLarge
		case b == okPacket: // a result set may follow
			length := int(c.header[0]) | int(c.header[1])<<8 | int(c.header[2])<<16
			c.header = c.header[:0]
			c.skip = length - 1 // b is the payload's first byte
		default:
			c.checked = true
		}
	}
	return n, err
}
