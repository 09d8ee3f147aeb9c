package usertext

import (
	"bytes"
	"encoding/base64"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

// opensslFiles runs OpenSSL as people do, and returns a reader of the files that it wrote.
func opensslFiles(t *testing.T) (dir string, read func(name string) string) {
	dir = t.TempDir()
	script := exec.Command("sh", "-ec", `
openssl ecparam -name prime256v1 -genkey -out key.pem
openssl req -x509 -key key.pem -subj /CN=CA -set_serial 7 -out ca.pem
openssl req -new -newhdr -text -key key.pem -subj /CN=a -out csr.pem
openssl x509 -in ca.pem -text -out text.pem
openssl x509 -in ca.pem -outform der -out ca.der
openssl pkey -in key.pem -outform der -out key.der
openssl x509 -in ca.pem -trustout -setalias x -out trusted.pem
openssl x509 -in ca.pem -addtrust serverAuth -out servers.pem
openssl x509 -in ca.pem -addreject serverAuth -out rejected.pem
openssl pkcs12 -export -in ca.pem -inkey key.pem -name x -passout pass: | openssl pkcs12 -nodes -passin pass: -out bag.pem
openssl pkey -in key.pem -aes128 -passout pass:long-enough -out locked8.pem
openssl ec -in key.pem -aes128 -passout pass:long-enough -out locked1.pem
openssl crl2pkcs7 -nocrl -certfile ca.pem -out p7.pem
printf '[ca]\ndefault_ca=d\n[d]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=1\n' > ca.cnf
: > index
openssl ca -config ca.cnf -keyfile key.pem -cert ca.pem -gencrl -out empty.crl
openssl ca -config ca.cnf -keyfile key.pem -cert ca.pem -revoke ca.pem
openssl ca -config ca.cnf -keyfile key.pem -cert ca.pem -gencrl -out v1.crl
openssl crl -in v1.crl -text | grep 'Version 1'`)
	script.Dir = dir
	script.Env = append(os.Environ(), "PATH="+filepath.Dir(conda.OpenSSL(t))+":"+os.Getenv("PATH"))
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir, func(name string) string {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
}

// saved returns text as editors and shells leave it.
func saved(text string) map[string]string {
	bare := strings.TrimSpace(text)
	return map[string]string{
		"unchanged": text, "CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "a mark": byteOrderMark + text, "no last newline": bare,
		"a mark and no last newline": byteOrderMark + bare,
		"indented":                   "  " + strings.ReplaceAll(text, "\n", "\n  "), "comments": "# first\n" + text + "# last", "quoted": `"` + bare + `"`,
	}
}

func TestFilesOfOpenSSL(t *testing.T) {
	dir, read := opensslFiles(t)
	for _, name := range []string{"ca.pem", "text.pem", "trusted.pem", "servers.pem"} {
		for form, text := range saved(read(name)) {
			certs, err := Certificates(text+text, Servers)
			if err != nil || len(certs) != 2 || !bytes.Equal(certs[1].Raw, []byte(read("ca.der"))) {
				t.Errorf("%s twice, %s: %d certificates, %v", name, form, len(certs), err)
			}
			if _, err := ParseKeyPair(text, saved(read("key.pem"))[form]); err != nil {
				t.Errorf("%s with its key, %s: %v", name, form, err)
			}
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "latin1.pem"), []byte("friendlyName: M\xfcller\n"+read("bag.pem")), 0o600); err != nil {
		t.Fatal(err)
	}
	for cert, key := range map[string]string{"bag.pem": "bag.pem", "latin1.pem": "latin1.pem", "ca.der": "key.der"} {
		if _, err := KeyPair(filepath.Join(dir, cert), filepath.Join(dir, key)); err != nil {
			t.Errorf("%s and %s: %v", cert, key, err)
		}
	}
	for text, want := range map[string]string{read("csr.pem"): "CERTIFICATE REQUEST", read("key.pem"): "EC PRIVATE KEY", base64.StdEncoding.EncodeToString([]byte(read("ca.der"))): "CERTIFICATE"} {
		if b, err := OneBlock(text); err != nil || b.Type != want {
			t.Errorf("%s is read as %q, %v", want, b.Type, err)
		}
	}
	for _, name := range []string{"locked8.pem", "locked1.pem"} {
		for form, text := range saved(read(name)) {
			if _, err := ParseKeyPair(read("ca.pem"), text); !errors.Is(err, ErrEncrypted) {
				t.Errorf("%s, %s: %v", name, form, err)
			}
		}
	}
	if _, err := CertPool(read("p7.pem"), Servers); err == nil || !strings.Contains(err.Error(), "openssl pkcs7") {
		t.Errorf("PKCS #7: %v", err)
	}
}

func TestCommentsAreNotDamage(t *testing.T) {
	_, read := opensslFiles(t)
	ca := read("ca.pem")
	retired := "# " + strings.ReplaceAll(strings.TrimSpace(ca), "\n", "\n# ") + "\n"
	for _, comment := range []string{retired, strings.ReplaceAll(retired, "\n", "\r\n"), "# ---BEGIN OUR CAS---\n", strings.Repeat("0a", 32) + "\nSubject: CA\n"} {
		if certs, err := Certificates(comment+ca+comment+ca+comment, Servers); err != nil || len(certs) != 2 {
			t.Errorf("%q: %d certificates, %v", comment, len(certs), err)
		}
	}
}

func TestTrustSettingsAreObeyed(t *testing.T) {
	_, read := opensslFiles(t)
	for name, trusted := range map[string][3]bool{"trusted.pem": {true, true, true}, "servers.pem": {true, false, false}, "rejected.pem": {false, true, false}} {
		for n, purpose := range []Purpose{Servers, Clients, AnyPurpose} {
			if _, err := CertPool(read(name), purpose); (err == nil) != trusted[n] {
				t.Errorf("%s for %s: %v", name, purpose, err)
			}
		}
	}
}

func TestNoRevocationIsLost(t *testing.T) {
	_, read := opensslFiles(t)
	ca, _ := Certificates(read("ca.pem"), AnyPurpose)
	crl, empty := read("v1.crl"), read("empty.crl")
	for form, text := range saved(crl) {
		lists, err := CRLs(read("ca.pem") + saved(empty)[form] + text)
		if err != nil || len(lists) != 2 || lists[1].RevokedCertificateEntries[0].SerialNumber.Int64() != 7 || lists[1].CheckSignatureFrom(ca[0]) != nil {
			t.Errorf("%s: %d CRLs, %v", form, len(lists), err)
		}
	}
	lines := strings.SplitAfter(crl, "\n")
	for damage, text := range map[string]string{
		"no END line": strings.Join(lines[:len(lines)-2], ""), "no BEGIN line": strings.Join(lines[1:], ""), "neither": strings.Join(lines[1:len(lines)-2], ""),
		"a lost line": lines[0] + strings.Join(lines[2:], ""), "not base64": strings.Replace(crl, "\nM", "\n?", 1), "typographic dashes": strings.ReplaceAll(crl, "-----", "—–"),
		"another label": strings.ReplaceAll(crl, "X509 CRL", "CERTIFICATE"),
	} {
		for _, whole := range []string{text + empty, empty + text} {
			if lists, err := CRLs(whole); err == nil {
				t.Errorf("%s: %d CRLs and no error", damage, len(lists))
			}
		}
	}
}

func FuzzBlocks(f *testing.F) {
	f.Add("-----BEGIN TRUSTED CERTIFICATE-----\nMAAwAA==\n-----END TRUSTED CERTIFICATE----------BEGIN X509 CRL-----\nMAgwAjAAMAADAA==\n-----END X509 CRL-----")
	f.Add("-----BEGIN -----END -----")
	f.Fuzz(func(t *testing.T, text string) {
		blocks, err := Blocks(text)
		if err == nil && len(blocks) == 0 {
			t.Error("neither a block nor an error")
		}
		_, _ = CRLs(text)
		_, _ = CertPool(text, Servers)
	})
}
