//go:build services

package mysql

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
)

// selfSigned returns a certificate for the host name, and the same followed by its key.
func selfSigned(t *testing.T, name string) (cert, pair dbms.Secret) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)
	cert = dbms.Secret(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	return cert, cert + dbms.Secret(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

func TestTLS(t *testing.T) {
	ca, serverPair := selfSigned(t, "db.test")
	client, clientPair := selfSigned(t, "client")
	server, clients := filepath.Join(t.TempDir(), "server.pem"), filepath.Join(t.TempDir(), "clients.pem")
	check(t, os.WriteFile(server, []byte(serverPair), 0o600))
	check(t, os.WriteFile(clients, []byte(client+ca), 0o600))
	d := mysqltest.New(t, "--ssl-cert="+server, "--ssl-key="+server, "--ssl-ca="+clients)
	d.Query(t, "CREATE USER secure IDENTIFIED BY 'secret' REQUIRE SSL; CREATE USER certified IDENTIFIED BY 'secret' REQUIRE X509")
	named, skip := dbms.MySQL{ServerName: "db.test"}, dbms.MySQL{SkipVerify: true}
	for _, c := range []struct {
		s   dbms.Settings
		why string
	}{
		{dbms.Settings{}, "requires TLS"},
		{dbms.Settings{URL: "?tls=skip-verify"}, ""},
		{dbms.Settings{URL: "?tls=preferred"}, ""},
		{dbms.Settings{URL: "?tls=true"}, "the database's TLS certificate"},
		{dbms.Settings{URL: "?tls=true", MySQL: skip}, ""},
		{dbms.Settings{MySQL: named}, "not signed"},
		{dbms.Settings{CA: ca}, "another host name"},
		{dbms.Settings{CA: ca, MySQL: named}, ""},
		{dbms.Settings{CA: ca, MySQL: named, URL: "?tls=false"}, ""},
		{dbms.Settings{CA: ca, MySQL: skip}, ""},
		{dbms.Settings{CA: client, MySQL: skip}, "not signed"},
		{dbms.Settings{CA: client, MySQL: named, URL: "?tls=skip-verify"}, "not signed"},
		{dbms.Settings{CA: ca, MySQL: named, Username: "certified"}, "requires TLS"},
		{dbms.Settings{CA: ca, MySQL: named, Username: "certified", Key: clientPair}, ""},
	} {
		s := c.s
		if s.URL, s.Password = d.URL()+s.URL, "secret"; s.Username == "" {
			s.Username = "secure"
		}
		err := open(t, s).Run(t.Context(), nil, dbms.Values{})
		if (err == nil) != (c.why == "") || err != nil && !strings.Contains(err.Error(), c.why) {
			t.Errorf("%+v: got %v, want %q", c.s, err, c.why)
		}
	}
}
