package ssh

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

const bareDSAKey = "AAAAB3NzaC1kc3MAAACBALf2nph1rgzI+KCkxSZFiWDW+37pwzIwq+iqBfF0J4wi3KoL0+PM3JNzzuhi5821fv65W88YYOEdGvppa0zOgQgg4D0SW3Ok56at" +
	"aMTM8GSNPu4ClEhtgD+dL1utRIfWxWiLIxTygdIjesSR9itTiIJ1amt2lHln4y208J6hSucjAAAAFQDtLpwG9OII5YwfgGosWNAtjEWafwAAAIBMVjci2ZfA" +
	"uG4PIr9N69aY8TvrUfYL3BbJyQ40ZsCSVZbyPdO7CSMmCv4t+mm7ckmiRJgCcEfBhnbCh5//7StL3SYkIMl77MnZfR3u5DOqRGTvP5Efj8gvmjjxjo4fLSx0" +
	"/HyejURaQPLOP5khyoNcVmwTQkGRuCAyFGrvP1qKywAAAIEAqI6FZVncP609ZIRWZVycQjB7qDWNSucGP99pjxVyHIWCeIZDFLmQ1qtqD45m61pUYdxG8mKw" +
	"oLc198ZCC9RmB5BAJT6AZS8myxIPvGX7NhP/1CTtg59In8bJ815qmG4MOk7XvI5y6CyTC1bXUNDeOYYNY3QQy+Whv6xPhKRaSO8="

func TestSignDSAKey(t *testing.T) {
	t.Parallel()
	m := mountWithCA(t)
	role := body{"key_type": "ca", "allow_user_certificates": true, "allowed_users": "ubuntu", "default_user": "ubuntu"}
	m.write("roles/web", role)
	authority, _, _, _, err := ssh.ParseAuthorizedKey([]byte(m.read("config/ca")["public_key"].(string)))
	if err != nil {
		t.Fatal(err)
	}
	key, _ := base64.StdEncoding.DecodeString(bareDSAKey)
	numbers := bytes.TrimPrefix(key, wireString(dsaKeyType))

	for _, text := range []string{
		bareDSAKey,
		bareDSAKey[:64] + "\n" + bareDSAKey[64:],
		"# old\nssh-dss " + bareDSAKey + " ada@laptop\n",
	} {
		kind, encoded, _ := strings.Cut(m.write("sign/web", body{"public_key": text})["signed_key"].(string), " ")
		wire, _ := base64.StdEncoding.DecodeString(encoded)
		if kind != dsaCertificateType || !bytes.HasPrefix(wire, wireString(kind)) || !bytes.Contains(wire, numbers) {
			t.Fatalf("not a certificate of the key: %s %s", kind, encoded)
		}

		// The signature follows the CA's key, and covers all before it.
		_, field, _ := bytes.Cut(wire, authority.Marshal())
		var signature ssh.Signature
		if err := ssh.Unmarshal(field[4:], &signature); err != nil {
			t.Fatal(err)
		}
		if err := authority.Verify(bytes.TrimSuffix(wire, field), &signature); err != nil {
			t.Error(err)
		}
	}

	m.wantInvalid("sign/web", body{"public_key": "ssh-dss " + bareDSAKey[:400]}, "could not be parsed")

	role["allowed_user_key_lengths"] = body{"ed25519": 0}
	m.write("roles/web", role)
	m.wantInvalid("sign/web", body{"public_key": bareDSAKey}, "does not allow keys of type ssh-dss")
}
