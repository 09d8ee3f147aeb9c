package settings

import (
	"crypto/tls"
	"slices"
	"strings"
)

// CipherSuites decodes the names of cipher suites that Go considers secure. TLS 1.3 has its own suites and ignores these.
func CipherSuites(to *[]uint16) Setter { return new(Decoder).CipherSuites(to) }

// CipherSuites also accepts lists written for older versions of Go. It drops suites that Go now considers insecure, with a warning.
func (d *Decoder) CipherSuites(to *[]uint16) Setter {
	return func(f Field) error {
		var names, weak []string
		if err := Texts(&names)(f); err != nil {
			return err
		}

		for _, name := range names {
			name = strings.TrimSpace(name)
			named := func(s *tls.CipherSuite) bool {
				// Before Go 1.14, the ChaCha20 suites had no hash in their names.
				isOldName := strings.HasSuffix(name, "_CHACHA20_POLY1305") && s.Name == name+"_SHA256"
				return s.Name == name || isOldName
			}

			switch i := slices.IndexFunc(tls.CipherSuites(), named); {
			case i >= 0:
				*to = append(*to, tls.CipherSuites()[i].ID)
			case slices.ContainsFunc(tls.InsecureCipherSuites(), named):
				weak = append(weak, name)
			case name != "":
				return f.Errorf("%q is not a cipher suite this server offers; "+
					"remove it, or remove the whole line to use the safe default", name)
			}
		}

		if len(weak) == 0 {
			return nil
		}
		if len(*to) == 0 { // an empty list would mean every default suite
			return f.Errorf("all of these cipher suites are insecure: " +
				"add a secure suite such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, or remove the line to use the safe default")
		}
		d.Warnf("%s at %s lists insecure cipher suites, which the server does not offer: remove %s",
			f.Name, f.At, strings.Join(weak, ", "))
		return nil
	}
}
