package mysql

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

func TestRefusedDSNs(t *testing.T) {
	const base = "u:Zq8w@tcp(127.0.0.1:1)/"
	for dsn, why := range map[string]string{
		"u:Zq8w@unix(/nonexistent/socket)/":                   "Unix socket",
		"u:Zq8w@cloudsql(a:b:c)/":                             "must have the form",
		"u:Zq8w@/app":                                         "must have the form",
		"u:Zq8w/x@tcp(127.0.0.1:1)":                           "must have the form",
		"u:Zq8w@tcp(127.0.0.1:0)/":                            "must have the form",
		"mysql://u:Zq8w@tcp(127.0.0.1:1)/":                    "must have the form",
		"{{username}}:Zq8w@tcp(127.0.0.1:1)/":                 "the username parameter is not set",
		base + "{{password}}":                                 "must have the form",
		base + "?a={{password}}":                              "no placeholders",
		base + "?tls":                                         "name=value",
		base + "?allowAllFiles=true":                          "allowAllFiles is not allowed",
		base + "?allowOldPasswords=1":                         "allowOldPasswords is not allowed",
		base + "?serverPubKey=a":                              "not supported",
		base + "?sslmode=require":                             "not supported",
		base + "?useSSL=true":                                 "not supported",
		base + "?password=Zq8w":                               "not supported",
		base + "?timeout=Zq8w":                                "duration",
		base + "?tls=custom":                                  "tls must be",
		base + "?allowCleartextPasswords=true":                "needs TLS",
		base + "?allowCleartextPasswords=true&tls=preferred":  "needs TLS",
		base + "?allowFallbackToPlaintext=Zq8w&tls=preferred": "true or false",
	} {
		if _, err := Open(dbms.Settings{URL: dsn}); err == nil || !strings.Contains(err.Error(), why) || strings.Contains(err.Error(), "Zq8w") {
			t.Errorf("%s: got %v, want %q", dsn, err, why)
		}
	}
	if _, err := Open(dbms.Settings{URL: base + "?allowFallbackToPlaintext=true", MySQL: dbms.MySQL{ServerName: "db"}}); err == nil {
		t.Error("tls_server_name allows a fallback to plaintext")
	}
}

// An accepted DSN reads no file, dials only TCP, and is shown without its password.
func FuzzDSN(f *testing.F) {
	f.Add(Example)
	f.Add("u:p@/:)@tcp([::1])/a%20b?tls=true&timeout=1s&sql_mode=%27%27&allowAllFiles=false")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := driverConfig(dbms.Settings{URL: text, Username: "u", Password: "p"})
		if err != nil {
			return
		}
		if c.AllowAllFiles || c.MultiStatements || c.TLSConfig != "" || c.ServerPubKey != "" || !strings.HasPrefix(c.Net, "tcp") {
			t.Errorf("%q: %+v", text, c)
		}
		masked, err := driverConfig(dbms.Settings{URL: Mask(text), Username: "u"})
		if err != nil || masked.Passwd != "" && masked.Passwd != "*****" || masked.Addr != c.Addr {
			t.Errorf("%q is shown as %q: %v", text, Mask(text), err)
		}
	})
}

// greeting is the first packet of a server that does not support TLS.
const greeting = "\x4a\x00\x00\x00\x0a8.0.0\x00\x01\x00\x00\x00abcdefgh\x00\xff\xf7\x21\x02\x00\xff\x81\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00ijklmnopqrst\x00mysql_native_password\x00\x00"

func TestPeerThatIsNoDatabase(t *testing.T) {
	for _, c := range []struct{ sends, options, why string }{
		{"", "?timeout=100ms", "the request timed out"},
		{"\x02\x00\x00\x00\x0a\x00", "", "not MySQL or MariaDB"},
		{"\xff\xff\xff\x00" + strings.Repeat("x", maxResponse+1), "", "not MySQL or MariaDB"},
		{greeting, "?tls=true", "does not support TLS"},
	} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		check(t, err)
		defer ln.Close()
		go func() {
			if conn, err := ln.Accept(); err == nil {
				defer conn.Close()
				io.Copy(conn, bytes.NewReader([]byte(c.sends)))
				io.Copy(io.Discard, conn)
			}
		}()
		failure(t, open(t, dbms.Settings{URL: "u:p@tcp(" + ln.Addr().String() + ")/" + c.options}).Run(t.Context(), nil, dbms.Values{}), c.why)
	}
}

func TestOptionNameLength(t *testing.T) {
	for length, valid := range map[int]bool{64: true, 65: false} {
		if _, err := driverConfig(dbms.Settings{URL: "u:p@tcp(db)/?" + strings.Repeat("a", length) + "=1"}); (err == nil) != valid {
			t.Errorf("%d characters: %v", length, err)
		}
	}
}
