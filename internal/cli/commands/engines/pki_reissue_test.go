package engines

import (
	"crypto/x509"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

func TestReissueNamesWhatItCannotCopy(t *testing.T) {
	for _, tc := range []struct{ subject, extension, want string }{
		{"/C=DE/O=Corp/OU=IT/CN=CA", "nameConstraints=permitted;DNS:a.test,permitted;email:a.test,excluded;URI:b.test,excluded;IP:10.0.0.0/255.0.0.0", ""},
		{"/DC=corp/CN=CA", "extendedKeyUsage=serverAuth", `extended key usages, "corp" in the subject`},
		{"/CN=CA", "nameConstraints=permitted;DNS:a.test,excluded;dirName:name", "name constraints of types other than DNS, IP, email and URI"},
	} {
		create := exec.Command(conda.OpenSSL(t), "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "key", "-outform", "der",
			"-subj", tc.subject, "-config", "/dev/stdin", "-extensions", "ca")
		create.Dir, create.Stdin = t.TempDir(), strings.NewReader("[req]\ndistinguished_name=name\n[name]\nO=Corp\n[ca]\n"+tc.extension+"\n")
		der, err := create.Output()
		if err != nil {
			t.Fatal(err)
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(notCopied(cert), ", "); got != tc.want {
			t.Errorf("%s with %s: %q, want %q", tc.subject, tc.extension, got, tc.want)
		}
	}
}
