package diagnose

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

// selfSigned returns a certificate and its key in PEM. from and to are days from now.
func selfSigned(t *testing.T, name string, from, to int) (cert, key string) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().AddDate(0, 0, from), NotAfter: time.Now().AddDate(0, 0, to)}
	der, err := x509.CreateCertificate(nil, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, _ := x509.MarshalPKCS8PrivateKey(private)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
}

func TestCertificateProblems(t *testing.T) {
	enterTempDir(t)
	config := fmt.Sprintf(`storage "inmem" {} listener "tcp" { address = "localhost%s" tls_cert_file = "cert" tls_key_file = "key" }`, freeport.Addr(t)[len("127.0.0.1"):])
	stranger, strangerKey := selfSigned(t, "stranger", -1, 365)
	for _, test := range []struct {
		name             string
		from, to         int
		chain, key, line string
		code             int
	}{
		{"localhost", -1, 365, "", "", "valid until", exitOK},
		{"localhost", -1, 2, "", "", "valid until", exitOK},
		{"localhost", -355, 10, "", "", "expires at", exitWarning},
		{"localhost", -365, -1, "", "", "expired at", exitFailure},
		{"localhost", 1, 365, "", "", "not valid before", exitFailure},
		{"elsewhere", -1, 365, "", "", "Add localhost to the certificate's subject alternative names", exitWarning},
		{"localhost", -1, 365, stranger, "", "did not sign the previous certificate", exitWarning},
		{"localhost", -1, 365, "", strangerKey, "must match the first certificate", exitFailure},
	} {
		cert, key := selfSigned(t, test.name, test.from, test.to)
		if test.key != "" {
			key = test.key
		}
		writeFile(t, "cert", cert+test.chain)
		writeFile(t, "key", key)
		code, out := diagnose(t, config, "-skip=storage")
		if wantLines(t, out, test.line); code != test.code {
			t.Errorf("%s: exit code %d, want %d", test.line, code, test.code)
		}
	}
	cert, key := selfSigned(t, "localhost", -1, 365)
	writeFile(t, "cert", cert)
	writeFile(t, "key", key)
	if err := os.Chmod("key", 0o644); err != nil {
		t.Fatal(err)
	}
	_, out := diagnose(t, config)
	wantLines(t, out, "any user can read key")
}

func TestMachineLimits(t *testing.T) {
	const swapHeader = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
	checkUsage := func(u disk.UsageStat) result { return section("", checkDisk(&u)...) }
	for want, results := range map[status][]result{
		statusOK: {checkUsage(disk.UsageStat{Free: 900 << 20, UsedPercent: 10}), checkOpenFiles(65536), checkSwap(swapHeader + "/dev/zram0   partition\t1\t0\t5\n")},
		statusWarn: {checkUsage(disk.UsageStat{Free: 900 << 20, UsedPercent: 80}), checkUsage(disk.UsageStat{Free: 8 << 30, Fstype: "nfs"}),
			checkOpenFiles(1024), checkSwap(swapHeader + "/swapfile   file\t1\t0\t-2\n")},
		statusFail: {checkUsage(disk.UsageStat{Free: 1 << 20}), checkUsage(disk.UsageStat{Free: 8 << 30, InodesTotal: 1000})},
	} {
		for _, r := range results {
			if r.Status != want {
				t.Errorf("want %s: %+v", want, r)
			}
		}
	}
}
