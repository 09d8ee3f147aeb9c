// Package trust gives the client library what it lacks to rely on a server: its CA from files as people save them, where the library reads
// plain PEM only, and an end for connections to servers that are gone.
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

	"github.com/strongroom/strongroom/usertext"
)

// The client library fails on files in its environment that it cannot read. DefaultConfig moves such a key pair to these variables.
const movedCert, movedKey = "STRONGROOM_CLIENT_CERT", "STRONGROOM_CLIENT_KEY"

// DefaultConfig is that of the client library, which reads the environment and the files named there. It changes the environment
// for files that the library cannot read, because NewClient reads it once more.
func DefaultConfig() *api.Config {
	cert, key := os.Getenv(api.EnvVaultClientCert), os.Getenv(api.EnvVaultClientKey)
	if pair, err := convertedPair(cert, key); pair != nil || err != nil {
		os.Setenv(movedCert, cert)
		os.Setenv(movedKey, key)
		os.Unsetenv(api.EnvVaultClientCert)
		os.Unsetenv(api.EnvVaultClientKey)
	}
	c := api.DefaultConfig()
	env := api.TLSConfig{CACert: os.Getenv(api.EnvVaultCACert), CACertBytes: []byte(os.Getenv(api.EnvVaultCACertBytes)), CAPath: os.Getenv(api.EnvVaultCAPath)}
	switch text := convertedCAs(env); {
	case text == nil:
	case c.Error == nil: // keep them out of the environment: with a variable as large as a system's bundle, no child process starts
		c.Error = c.ConfigureTLS(&api.TLSConfig{CACertBytes: text})
	default:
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

// ConfigureTLS is that of the client library, for files in every form that people save.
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

// convertedPair returns the key pair in two files, or nil if the client library reads all of it by itself.
func convertedPair(certFile, keyFile string) (*tls.Certificate, error) {
	if certFile == "" || keyFile == "" {
		return nil, nil
	}
	pair, err := usertext.KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("the client certificate %s with the key %s: %w", certFile, keyFile, err)
	}
	if plain, err := tls.LoadX509KeyPair(certFile, keyFile); err == nil && len(plain.Certificate) == len(pair.Certificate) {
		return nil, nil
	}
	return &pair, nil
}

// convertedCAs returns the CAs of t as plain PEM. It returns nil if the client library reads all of them by itself, or should
// report the error. As in the library, the file takes precedence over the bytes, and these over the directory.
func convertedCAs(t api.TLSConfig) []byte {
	var all []byte
	usable, converted := true, false
	add := func(content, text []byte) {
		certs, _ := usertext.Certificates(string(text), usertext.Servers)
		plain, ours := x509.NewCertPool(), x509.NewCertPool()
		plain.AppendCertsFromPEM(content)
		for _, c := range certs {
			ours.AddCert(c)
			all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
		}
		usable, converted = usable && len(certs) > 0, converted || !plain.Equal(ours)
	}
	addFile := func(path string) {
		content, _ := os.ReadFile(path) // a file that cannot be read is not usable
		text, _ := usertext.ReadPEM(path)
		add(content, text)
	}
	switch {
	case t.CACert != "":
		addFile(t.CACert)
	case len(t.CACertBytes) > 0:
		add(t.CACertBytes, t.CACertBytes)
	case t.CAPath != "":
		err := filepath.WalkDir(t.CAPath, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				addFile(path)
			}
			return err
		})
		usable = usable && err == nil
	}
	if !usable || !converted {
		return nil
	}
	return all
}
