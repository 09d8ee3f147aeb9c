//go:build clients

package clients

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// nginx asks the responder that a certificate names, verifies its answer, and hands it to clients with the certificate.
func TestStapling(t *testing.T) {
	t.Parallel()
	const program = "/usr/sbin/nginx"
	if err := apt.Install("nginx-light", "", func() bool { _, err := os.Stat(program); return err == nil }); err != nil {
		t.Fatal(err)
	}
	s := startDev(t)
	root, leaf := withResponder(t, s)

	dir, addr := t.TempDir(), freeport.Addr(t)
	for name, text := range map[string]any{
		"ca.pem": root["certificate"], "cert.pem": leaf["certificate"], "key.pem": leaf["private_key"],
		"nginx.conf": fmt.Sprintf(`
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
	access_log off;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
	server {
		listen %s ssl;
		ssl_certificate cert.pem;
		ssl_certificate_key key.pem;
		ssl_stapling on;
		ssl_stapling_verify on;
		ssl_trusted_certificate ca.pem;
	}
}`, addr),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(fmt.Sprint(text)+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run(t, exec.Command(program, "-p", dir, "-e", "stderr", "-c", "nginx.conf"))

	ca := parseCert(t, root["certificate"])
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	poll.Within(t, poll.Timeout, func() error { // nginx asks when the first client has come
		conn, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: roots, ServerName: "a.example.com"})
		if err != nil {
			return err
		}
		defer conn.Close()
		stapled := conn.ConnectionState().OCSPResponse
		if stapled == nil {
			return errors.New("nginx has no answer of the responder yet")
		}
		answer, err := ocsp.ParseResponseForCert(stapled, parseCert(t, leaf["certificate"]), ca)
		if err == nil && answer.Status != ocsp.Good {
			err = fmt.Errorf("the certificate has status %d", answer.Status)
		}
		return err
	})
}
