package apiproxy

import (
	"crypto/tls"
	"fmt"
	"net"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/base/certreload"
	"github.com/strongroom/strongroom/internal/base/tcpport"
	"github.com/strongroom/strongroom/internal/settings/socket"
	"github.com/strongroom/strongroom/internal/usertext"
)

func listen(l config.Listener) (listener net.Listener, err error) {
	if l.Network == "unix" {
		listener, err = socket.Listen(l.Address, l.Socket)
	} else {
		listener, err = tcpport.Listen(l.Address)
	}
	if err != nil {
		return nil, fmt.Errorf("listener %s: %w", l.Address, err)
	}
	if l.CertFile == "" {
		return listener, nil
	}

	secure, err := tlsConfig(l)
	if err != nil {
		_ = listener.Close()
		return nil, err
	}
	return tls.NewListener(listener, secure), nil
}

func tlsConfig(l config.Listener) (*tls.Config, error) {
	pair := certreload.KeyPair(l.CertFile, l.KeyFile)
	if err := pair.Reload(); err != nil {
		return nil, fmt.Errorf("listener: cannot load tls_cert_file %s and tls_key_file %s: %w", l.CertFile, l.KeyFile, err)
	}

	c := &tls.Config{
		MinVersion:       l.MinVersion,
		MaxVersion:       l.MaxVersion,
		CipherSuites:     l.CipherSuites,
		CurvePreferences: l.KeyExchanges,
		GetCertificate:   pair.Latest,
		NextProtos:       []string{"http/1.1"},
	}

	if l.RequireClientCert {
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	if l.ClientCAFile != "" {
		text, err := usertext.ReadPEM(l.ClientCAFile)
		if err != nil {
			return nil, fmt.Errorf("listener: tls_client_ca_file: %w", err)
		}
		c.ClientCAs, err = usertext.CertPool(string(text), usertext.Clients)
		if err != nil {
			return nil, fmt.Errorf("listener: tls_client_ca_file: %s: %w", l.ClientCAFile, err)
		}
	}

	return c, nil
}
