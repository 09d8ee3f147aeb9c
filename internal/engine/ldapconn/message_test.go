package ldapconn

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// element encodes its length in four bytes, as Active Directory does.
func element(tag byte, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	return append(binary.BigEndian.AppendUint32([]byte{tag, 0x84}, uint32(len(content))), content...)
}

func message(parts ...[]byte) []byte { return element(0x30, []byte{2, 1, 1}, slices.Concat(parts...)) }

func result(tag, code byte) []byte { return element(tag, []byte{10, 1, code, 4, 0, 4, 0}) }

func entry(values []byte) []byte {
	attribute := element(0x30, element(4, []byte("cn")), element(0x31, values))
	return message(element(searchEntryTag, element(4, []byte("cn=a")), element(0x30, attribute)))
}

func respond(conn net.Conn, response []byte) {
	if _, err := ber.ReadPacket(conn); err == nil {
		_, _ = conn.Write(response)
	}
}

func TestDirectoryCannotExhaustMemory(t *testing.T) {
	https := httptest.NewTLSServer(nil) // for its certificate
	https.Close()
	nested := element(4, make([]byte, 100<<10))
	for range 500 {
		nested = element(0x30, nested)
	}
	control := element(0xa0, element(0x30, element(4, []byte(ldap.ControlTypePaging)), element(4, nested)))

	for name, c := range map[string]struct {
		response []byte
		want     error
	}{
		"a photo":              {entry(element(4, make([]byte, 2<<20))), nil},
		"a member of many":     {entry(bytes.Repeat(element(4, make([]byte, 100)), 20_000)), nil},
		"many groups":          {bytes.Repeat(entry(element(4, make([]byte, 100))), 20_000), nil},
		"nested elements":      {entry(nested), errTooComplex},
		"nested in a control":  {message(result(0x65, 0), control), errTooComplex},
		"many values":          {entry(bytes.Repeat([]byte{4, 0}, 100_000)), errTooComplex},
		"many entries":         {bytes.Repeat(entry(bytes.Repeat([]byte{4, 0}, 1000)), 201), errTooComplex},
		"an indefinite length": {entry([]byte{0x30, 0x80, 0, 0}), errMalformed},
	} {
		for _, mode := range []string{"ldap", "ldaps", "starttls"} {
			if mode != "ldap" && strings.Contains(name, "many") {
				continue // these are slow, and the others cover TLS
			}
			t.Run(name+"/"+mode, func(t *testing.T) {
				client, directory := net.Pipe()
				go func() {
					defer directory.Close()
					if mode == "starttls" {
						respond(directory, message(result(0x78, 0)))
					}
					if mode != "ldap" {
						directory = tls.Server(directory, https.TLS)
					}
					if _, err := ber.ReadPacket(directory); err != nil {
						return
					}
					go func() { _, _ = directory.Write(slices.Concat(c.response, message(result(0x65, 0)))) }()
					_, _ = io.Copy(io.Discard, directory) // a pipe has no buffer for the client's last TLS alert
				}()

				s := &Server{StartTLS: mode == "starttls"}
				conn, err := s.handshake(t.Context(), client, mode == "ldaps", &tls.Config{InsecureSkipVerify: true})
				if err != nil {
					t.Fatal(err)
				}
				defer client.Close()

				_, err = conn.Search(&ldap.SearchRequest{Filter: "(cn=a)"})
				if (err == nil) != (c.want == nil) {
					t.Fatalf("got %v, want %v", err, c.want)
				}
				if err != nil && !strings.Contains(err.Error(), c.want.Error()) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			})
		}
	}
}

func TestRefusedStartTLS(t *testing.T) {
	client, directory := net.Pipe()
	go func() {
		defer directory.Close()
		respond(directory, message(result(0x78, ldap.LDAPResultProtocolError)))
	}()

	_, err := (&Server{StartTLS: true}).handshake(t.Context(), client, false, &tls.Config{})
	if code, _ := ResultCode(err); code != ldap.LDAPResultProtocolError {
		t.Errorf("got %v, want the directory's refusal", err)
	}
}
