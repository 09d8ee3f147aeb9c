// Package ldaptest runs a real OpenLDAP for tests: a small company in a folder that
// ends with the test, on ports of the loopback, with and without TLS.
package ldaptest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// What every directory has: people by their uid, whose password is Password(uid), and
// groups of each kind.
const (
	People = "ou=people,dc=example,dc=com"
	Groups = "ou=groups,dc=example,dc=com"
	Reader = "cn=reader,dc=example,dc=com" // may search, as everybody may
	admin  = "cn=admin,dc=example,dc=com"
)

// Password is that of the user called uid; Reader's is Password("reader").
func Password(uid string) string { return "Secret-1-" + uid }

// Directory is a running OpenLDAP.
type Directory struct {
	URL    string // ldap://, where StartTLS is possible
	Secure string // ldaps://
	CA     string // PEM certificate that both are checked by

	dir  string
	proc *exec.Cmd
	done <-chan struct{}
}

// patience is how long a server may take to stop.
const patience = time.Minute

// settings are slapd's own. The attributes of Active Directory are defined as far as the
// method looks at them: OpenLDAP's own msuser.schema does not let one search by them.
const settings = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.3.6.1.4.1.32473.1 NAME 'sAMAccountName' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )
attributetype ( 1.3.6.1.4.1.32473.2 NAME 'userPrincipalName' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )
attributetype ( 1.3.6.1.4.1.32473.3 NAME 'tokenGroups' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )
attributetype ( 1.3.6.1.4.1.32473.4 NAME 'objectSid' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 SINGLE-VALUE )
objectclass ( 1.3.6.1.4.1.32473.5 NAME 'securityPrincipal' SUP top AUXILIARY MAY ( sAMAccountName $ userPrincipalName $ tokenGroups $ objectSid ) )
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
TLSCACertificateFile %[1]s/cert.pem
TLSCertificateFile %[1]s/cert.pem
TLSCertificateKeyFile %[1]s/key.pem
pidfile %[1]s/pid
database mdb
maxsize 16777216
dbnosync
directory %[1]s
suffix dc=example,dc=com
rootdn ` + admin + `
rootpw %[2]s
index objectClass,uid,cn,member eq
access to attrs=userPassword by self write by dn.regex="^cn=manager[^,]*,dc=example,dc=com$" write by anonymous auth by * none
access to * by * read
overlay memberof
overlay ppolicy
`

// New starts a directory with its people and groups.
func New(t testing.TB) *Directory {
	t.Helper()
	if err := install(); err != nil {
		t.Fatal(err)
	}
	d := &Directory{dir: t.TempDir()}
	d.URL, d.Secure = "ldap://"+freeport.Addr(t), "ldaps://"+freeport.Addr(t)
	d.certify(t)
	d.write(t, "conf", fmt.Sprintf(settings, d.dir, Password("admin")))
	d.Start(t)
	d.found(t)
	return d
}

// found fills the directory: ada is an engineer and in the posixGroup ops, bob in no group.
func (d *Directory) found(t testing.TB) {
	t.Helper()
	d.Add(t, "dc=example,dc=com", Attributes{"objectClass": {"dcObject", "organization"}, "dc": {"example"}, "o": {"Example"}})
	for _, dn := range []string{People, Groups} {
		d.Add(t, dn, Attributes{"objectClass": {"organizationalUnit"}})
	}
	d.Add(t, Reader, Attributes{"objectClass": {"organizationalRole", "simpleSecurityObject"}, "cn": {"reader"}, "userPassword": {Password("reader")}})
	ada := d.AddPerson(t, "ada", "Ada Lovelace", Attributes{"mail": {"ada@example.com"}})
	d.AddPerson(t, "bob", "Bob Ross", nil)
	d.AddGroup(t, "Engineers", ada)
	d.Add(t, "cn=ops,"+Groups, Attributes{"objectClass": {"posixGroup"}, "cn": {"ops"}, "gidNumber": {"100"}, "memberUid": {"ada"}})
}

func (d *Directory) write(t testing.TB, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// certify makes the server's certificate, signed by itself.
func (d *Directory) certify(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "directory"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	d.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	d.write(t, "cert.pem", d.CA)
	d.write(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
}

const program = "/usr/sbin/slapd"

// install has OpenLDAP's package installed if there is none. Without a configuration of
// its own, the package's service does not run.
func install() error {
	return apt.Install("slapd", "slapd slapd/no_configuration boolean true", func() bool {
		_, err := os.Stat(program)
		return err == nil
	})
}

// Start starts the server, and waits until it answers. It ends with the test.
func (d *Directory) Start(t testing.TB) {
	t.Helper()
	log, err := os.Create(filepath.Join(d.dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	d.proc = exec.Command(program, "-f", filepath.Join(d.dir, "conf"), "-h", d.URL+" "+d.Secure, "-d", "none")
	d.proc.Stdout, d.proc.Stderr = log, log
	d.proc.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	done, err := child.Start(d.proc)
	if err != nil {
		t.Fatal(err)
	}
	proc := d.proc
	d.done = done
	t.Cleanup(func() { end(t, proc, done) })
	poll.Within(t, poll.Timeout, func() error {
		select {
		case <-done:
			text, _ := os.ReadFile(log.Name())
			t.Fatalf("slapd exited:\n%s", text)
		default:
		}
		return d.Login(admin, Password("admin"))
	})
}

// Stop stops the server: connections break.
func (d *Directory) Stop(t testing.TB) {
	t.Helper()
	end(t, d.proc, d.done)
}

func end(t testing.TB, proc *exec.Cmd, done <-chan struct{}) {
	_ = proc.Process.Signal(syscall.SIGTERM) // it may have ended
	select {
	case <-done:
	case <-time.After(patience):
		t.Error("slapd does not end")
		_ = proc.Process.Kill()
	}
}

// Login says why the directory does not take a password; nil: it does.
func (d *Directory) Login(dn, password string) error {
	conn, err := ldap.DialURL(d.URL)
	if err != nil {
		return err
	}
	defer conn.Close()
	return conn.Bind(dn, password)
}

// do changes the directory as its administrator.
func (d *Directory) do(t testing.TB, change func(*ldap.Conn) error) {
	t.Helper()
	conn, err := ldap.DialURL(d.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.Bind(admin, Password("admin")); err != nil {
		t.Fatal(err)
	}
	if err := change(conn); err != nil {
		t.Fatal(err)
	}
}

// Attributes are an entry's, by their names.
type Attributes map[string][]string

// Add makes an entry.
func (d *Directory) Add(t testing.TB, dn string, attributes Attributes) {
	t.Helper()
	req := ldap.NewAddRequest(dn, nil)
	for name, values := range attributes {
		req.Attribute(name, values)
	}
	d.do(t, func(c *ldap.Conn) error { return c.Add(req) })
}

// AddPerson makes a user whose name, and last value of dn, is uid.
func (d *Directory) AddPerson(t testing.TB, uid, cn string, more Attributes) (dn string) {
	t.Helper()
	dn = "uid=" + ldap.EscapeDN(uid) + "," + People
	all := Attributes{"objectClass": {"inetOrgPerson", "securityPrincipal"}, "uid": {uid}, "cn": {cn}, "sn": {cn}, "userPassword": {Password(uid)}}
	for name, values := range more {
		all[name] = values
	}
	d.Add(t, dn, all)
	return dn
}

// AddGroup makes a groupOfNames of people, by their DNs.
func (d *Directory) AddGroup(t testing.TB, cn string, members ...string) {
	t.Helper()
	d.Add(t, "cn="+ldap.EscapeDN(cn)+","+Groups, Attributes{"objectClass": {"groupOfNames", "securityPrincipal"}, "cn": {cn}, "member": members})
}

// Set gives an entry's attribute other values; none: it goes.
func (d *Directory) Set(t testing.TB, dn, attribute string, values ...string) {
	t.Helper()
	req := ldap.NewModifyRequest(dn, nil)
	req.Replace(attribute, values)
	d.do(t, func(c *ldap.Conn) error { return c.Modify(req) })
}

// Delete deletes an entry.
func (d *Directory) Delete(t testing.TB, dn string) {
	t.Helper()
	d.do(t, func(c *ldap.Conn) error { return c.Del(ldap.NewDelRequest(dn, nil)) })
}
