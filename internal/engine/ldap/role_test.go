package ldap

import (
	"testing"

	"github.com/strongroom/strongroom/internal/storage/storagetest"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

const ada = "uid=ada," + ldaptest.People

func TestFormat(t *testing.T) {
	c := &config{BindDN: ldaptest.Manager, BindPass: "p", UserDN: ldaptest.People, UserAttr: "uid", Schema: schemaOpenLDAP, CredentialType: "password",
		Root: rootRotation{Pending: "q", Next: 1795557010, Tries: 1}, Rejected: 1795557000}
	c.URL, c.TLSMin, c.TLSMax, c.ConnectTimeout, c.RequestTimeout = "ldaps://ldap.example.com", "tls12", "tls12", 30, 90
	r := &role{Username: "ada", Entry: ada, Period: 600, Password: "p", LastPassword: "o", Pending: "q", Probed: true, Rotated: 1795557000123, Planned: 1795557600, Next: 1795557610, Tries: 1}
	storagetest.Vectors(t, "../../../docs/format/vectors/engines.txt", c, r, &claim{"team/ada"}, new(r.claims()))
}
