package ldap

import (
	"net"
	"strings"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
)

// serveRefusals is a directory that refuses the first bind on each connection, with a message of size bytes.
func serveRefusals(t *testing.T, size int) (url string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	result := ber.Encode(ber.ClassApplication, ber.TypeConstructed, ldap.ApplicationBindResponse, nil, "")
	result.AppendChild(ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, ldap.LDAPResultInvalidCredentials, ""))
	for _, text := range []string{"", strings.Repeat("x", size)} {
		result.AppendChild(ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, text, ""))
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			if request, err := ber.ReadPacket(conn); err == nil {
				response := ber.NewSequence("")
				response.AppendChild(request.Children[0]) // the message ID
				response.AppendChild(result)
				conn.Write(response.Bytes())
				ber.ReadPacket(conn) // until the client has finished
			}
			conn.Close()
		}
	}()
	return "ldap://" + listener.Addr().String()
}

// A login stops reading from a directory that sends too much. It then reports a fault of the directory, not a wrong password.
func TestLoginDropsOversizedResponses(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]engine.Kind{100: engine.Invalid, ldapconn.MaxBytes + 1: engine.Upstream} {
		f := mount(t)
		if _, err := f.Do(engine.Update, "config", object{"url": serveRefusals(t, size), "userdn": "dc=example"}); err != nil {
			t.Fatal(err)
		}
		if _, err := f.login("ada", "wrong"); engine.KindOf(err) != want {
			t.Errorf("a response of %d bytes: %v", size, err)
		}
	}
}
