// Package trust extends the configuration of Vault's Go client library. It reads certificates and keys in all common encodings, whereas
// the library reads only plain PEM. It also closes connections to servers that have stopped responding.
package trust

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/usertext"
)

// The client library fails if it cannot parse a file named in its environment variables. If it cannot parse the client
// certificate or key, DefaultConfig moves both paths to the variables below.
const movedCert, movedKey = "STRONGROOM_CLIENT_CERT", "STRONGROOM_CLIENT_KEY"

// DefaultConfig wraps api.DefaultConfig, which reads the environment and the files named there. If the client library cannot
// parse one of those files, DefaultConfig also rewrites the environment variables. Without the rewrite, api.NewClient would read
// those variables again and fail on the same file.
func DefaultConfig() *api.Config {
	cert, key := os.Getenv(api.EnvVaultClientCert), os.Getenv(api.EnvVaultClientKey)
	pair, err := convertedPair(cert, key)
	libraryCanLoad := pair == nil && err == nil
	if !libraryCanLoad {
		os.Setenv(movedCert, cert)
		os.Setenv(movedKey, key)
		os.Unsetenv(api.EnvVaultClientCert)
		os.Unsetenv(api.EnvVaultClientKey)
	}

	c := api.DefaultConfig()
	env := api.TLSConfig{
		CACert:      os.Getenv(api.EnvVaultCACert),
		CACertBytes: []byte(os.Getenv(api.EnvVaultCACertBytes)),
		CAPath:      os.Getenv(api.EnvVaultCAPath),
	}
	switch text := convertedCAs(env); {
	case text == nil: // nothing to convert
	case c.Error == nil: // keep the CAs out of the environment: a variable as large as a system CA bundle makes exec fail
		c.Error = c.ConfigureTLS(&api.TLSConfig{CACertBytes: text})
	default: // the library failed, so let it read the converted CAs instead
		os.Setenv(api.EnvVaultCACertBytes, string(text))
		os.Unsetenv(api.EnvVaultCACert)
		c = api.DefaultConfig()
	}

	if cert := os.Getenv(movedCert); cert != "" && c.Error == nil && os.Getenv(api.EnvVaultClientCert) == "" {
		c.Error = ConfigureTLS(c, api.TLSConfig{ClientCert: cert, ClientKey: os.Getenv(movedKey)})
	}

	detectDeadPeers(c)
	return c
}

// ConfigureTLS is like c.ConfigureTLS, but accepts certificate and key files in all common encodings, not only plain PEM.
func ConfigureTLS(c *api.Config, t api.TLSConfig) error {
	if text := convertedCAs(t); text != nil {
		t.CACert, t.CACertBytes = "", text
	}

	pair, err := convertedPair(t.ClientCert, t.ClientKey)
	if err != nil {
		return err
	}
	if transport, ok := c.HttpClient.Transport.(*http.Transport); ok && pair != nil {
		t.ClientCert, t.ClientKey = "", ""
		transport.TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair, nil }
	}

	return c.ConfigureTLS(&t)
}

// convertedPair loads a key pair from certFile and keyFile, converting their encoding. It returns nil if the client library can load
// both files without conversion.
func convertedPair(certFile, keyFile string) (*tls.Certificate, error) {
	if certFile == "" || keyFile == "" {
		return nil, nil
	}

	pair, err := usertext.KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("cannot load the client certificate %s with the key %s: %w", certFile, keyFile, err)
	}

	plain, err := tls.LoadX509KeyPair(certFile, keyFile)
	libraryReadsWholeChain := err == nil && len(plain.Certificate) == len(pair.Certificate)
	if libraryReadsWholeChain {
		return nil, nil
	}
	return &pair, nil
}

// convertedCAs returns the CAs of t as plain PEM. It returns nil if the client library can read all the CAs itself. It also
// returns nil if the CAs are unusable, and leaves the library to report that error. As in the library, the order of precedence
// is CACert, CACertBytes, CAPath.
func convertedCAs(t api.TLSConfig) []byte {
	var all []byte
	usable := true     // every source has a certificate
	converted := false // the library would read some source differently
	add := func(raw, decoded []byte) {
		certs, _ := usertext.Certificates(string(decoded), usertext.Servers)
		libraryPool, ourPool := x509.NewCertPool(), x509.NewCertPool()
		libraryPool.AppendCertsFromPEM(raw)
		for _, c := range certs {
			ourPool.AddCert(c)
			all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
		}

		usable = usable && len(certs) > 0
		converted = converted || !libraryPool.Equal(ourPool)
	}

	addFile := func(path string) {
		raw, _ := os.ReadFile(path) // if the read fails, add finds no certificates and sets usable to false
		decoded, _ := usertext.ReadPEM(path)
		add(raw, decoded)
	}

	switch {
	case t.CACert != "":
		addFile(t.CACert)
	case len(t.CACertBytes) > 0:
		add(t.CACertBytes, t.CACertBytes)
	case t.CAPath != "":
		err := filepath.WalkDir(t.CAPath, func(path string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if !entry.IsDir() {
				addFile(path)
			}
			return nil
		})
		if err != nil {
			return nil
		}
	}

	if !usable || !converted {
		return nil
	}
	return all
}
