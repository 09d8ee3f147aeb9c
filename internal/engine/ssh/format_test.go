package ssh

import (
	"testing"

	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored checks the stored formats against docs/format/vectors/engines.txt.
func TestStored(t *testing.T) {
	t.Parallel()
	ca, otp := param.New[role](), param.New[role]()
	ca.Type, ca.UserCertificates, ca.Users, ca.TTL, ca.KeyLengths = typeCA, true, "ubuntu", 1800, keyLengths{"ed25519": {0}, "rsa": {3072, 4096}}
	ca.DefaultExtensions = map[string]string{"permit-pty": ""}
	otp.Type, otp.DefaultUser, otp.CIDRs = typeOTP, "ubuntu", "10.0.0.0/8"
	caRole, otpRole := ca.show(), otp.show()
	storagetest.Vectors(t, "../../../docs/format/vectors/engines.txt", &caRole, &otpRole,
		&caRecord{[]byte("PKCS #8"), authorityInfo{"ssh-ed25519 AAAA our authority\n"}},
		&otpRecord{login{"ubuntu", "10.0.0.1", "hosts"}, 946684800}, &rolesOf{[]string{"any"}})
	if key := otpStorageKey("2f7e25a2-24c9-4b7b-8d35-27d5e5203a5c"); key != "password/0795d9e0a495c2931108c73118b3850ec1a9acbf35375b346774ab07b2199be3" {
		t.Errorf("a password stands at %s", key)
	}
}
