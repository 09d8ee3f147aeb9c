package gateway

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/usertext"
)

// listen binds an address. The socket of an agent that was killed is in nobody's way.
func listen(l config.Listener) (net.Listener, error) {
	if l.Network == "unix" {
		if conn, err := net.DialTimeout("unix", l.Address, time.Second); err == nil {
			_ = conn.Close()
			return nil, fmt.Errorf("listener: something serves at %s already", l.Address)
		}
		if info, err := os.Lstat(l.Address); err == nil && info.Mode()&os.ModeSocket != 0 {
			_ = os.Remove(l.Address)
		}
	}
	listener, err := new(net.ListenConfig).Listen(context.Background(), l.Network, l.Address)
	if err != nil {
		return nil, fmt.Errorf("listener: %w", err)
	}
	if l.Network == "unix" {
		err = errors.Join(os.Chown(l.Address, l.Socket.Owner, l.Socket.Group), os.Chmod(l.Address, l.Socket.Mode))
	}
	if err != nil || l.CertFile == "" {
		return listener, err
	}
	secure, err := tlsConfig(l)
	if err != nil {
		_ = listener.Close()
		return nil, err
	}
	return tls.NewListener(listener, secure), nil
}

func tlsConfig(l config.Listener) (*tls.Config, error) {
	pair := &certificate{cert: l.CertFile, key: l.KeyFile}
	if _, err := pair.get(nil); err != nil {
		return nil, err
	}
	c := &tls.Config{MinVersion: l.MinVersion, MaxVersion: l.MaxVersion, CipherSuites: l.CipherSuites, GetCertificate: pair.get, NextProtos: []string{"http/1.1"}}
	if l.RequireClientCert {
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	if l.ClientCAFile != "" {
		text, err := usertext.ReadPEM(l.ClientCAFile)
		if err != nil {
			return nil, fmt.Errorf("listener: tls_client_ca_file: %w", err)
		}
		if c.ClientCAs = x509.NewCertPool(); !c.ClientCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("listener: tls_client_ca_file: %s contains no PEM certificate", l.ClientCAFile)
		}
	}
	return c, nil
}

// certificate reads its files for each connection, so that renewed ones count at once. While they are bad, the last good pair serves on.
type certificate struct {
	cert, key string
	last      atomic.Pointer[tls.Certificate]
}

func (c *certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := usertext.KeyPair(c.cert, c.key)
	if err == nil {
		c.last.Store(&pair)
		return &pair, nil
	}
	if last := c.last.Load(); last != nil {
		return last, nil
	}
	return nil, fmt.Errorf("listener: tls_cert_file %s with tls_key_file %s: %w", c.cert, c.key, err)
}
