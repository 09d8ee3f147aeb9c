package server

import (
	"crypto/tls"
	"fmt"
	"net"

	"github.com/strongroom/strongroom/internal/base/certreload"
	"github.com/strongroom/strongroom/internal/base/tcpport"
	"github.com/strongroom/strongroom/internal/settings/socket"
	"github.com/strongroom/strongroom/internal/usertext"
)

// Certificates are those that a listener shows and trusts. They come from files, which may change while it serves.
type Certificates struct {
	*certreload.Reloader[tls.Config]
	files ListenerTLS
}

// Listen binds l's address. With TLS its connections are *tls.Conn that offer HTTP/2, so http.Server.Serve speaks it. The certificates are nil
// without TLS.
func Listen(l Listener) (net.Listener, *Certificates, error) {
	if l.TLS.Disable {
		ln, err := bind(l)
		return ln, nil, err
	}
	load := func() (*tls.Config, error) { return ServerTLS(l.TLS) }
	c := &Certificates{Reloader: certreload.New(load, l.TLS.CertFile, l.TLS.KeyFile, l.TLS.ClientCAFile), files: l.TLS}
	if err := c.Reload(); err != nil { // before the port is taken: a bad pair leaves nothing to close
		return nil, nil, err
	}
	ln, err := bind(l)
	if err != nil {
		return nil, nil, err
	}
	latest := func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.Current(), nil }
	return tls.NewListener(ln, &tls.Config{GetConfigForClient: latest, MinVersion: l.TLS.MinVersion}), c, nil
}

// bindable is address as it can be bound on machines without IPv6 too: [::] means every interface there is, and net's way to say that is no host.
func bindable(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host != "::" {
		return address
	}
	return ":" + port
}

func bind(l Listener) (net.Listener, error) {
	if l.Socket != nil {
		return socket.Listen(l.Address, *l.Socket)
	}
	ln, err := tcpport.Listen(bindable(l.Address))
	if err != nil {
		return nil, fmt.Errorf("%w; is another server running there? Stop it, or set another address in listener \"tcp\"", err)
	}
	return l.Proxy.wrap(ln, l.HTTP.ReadHeader), nil
}

// ServerTLS reads the files t names.
func ServerTLS(t ListenerTLS) (*tls.Config, error) {
	pair, err := usertext.KeyPair(t.CertFile, t.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("tls_cert_file %s with tls_key_file %s: %w", t.CertFile, t.KeyFile, err)
	}
	config := &tls.Config{
		Certificates:     []tls.Certificate{pair},
		MinVersion:       t.MinVersion,
		MaxVersion:       t.MaxVersion,
		CipherSuites:     t.CipherSuites,
		CurvePreferences: t.KeyExchanges,
		NextProtos:       []string{"h2", "http/1.1"},
		ClientAuth:       tls.RequestClientCert, // as Vault: asked for, so that certificate logins can use it, and not required
	}
	if t.ClientCAFile != "" {
		pem, err := usertext.ReadPEM(t.ClientCAFile)
		if err != nil {
			return nil, fmt.Errorf("tls_client_ca_file: %w", err)
		}
		pool, err := usertext.CertPool(string(pem), usertext.Clients)
		if err != nil {
			return nil, fmt.Errorf("tls_client_ca_file %s: %w", t.ClientCAFile, err)
		}
		config.ClientCAs = pool
	}
	switch {
	case t.RequireClientCert:
		config.ClientAuth = tls.RequireAndVerifyClientCert
	case t.DisableClientCertPrompt:
		config.ClientAuth = tls.NoClientCert
	}
	return config, nil
}
