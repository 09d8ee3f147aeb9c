package kubernetes

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"testing"
	"time"
)

// newNamedServer has a CA of its own, and a certificate for 127.0.0.1 and name.
func newNamedServer(t *testing.T, name string) *apiServer {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}

	a := &apiServer{answer: yes("longhorn-system", "default")}
	a.Server = httptest.NewUnstartedServer(a)
	a.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	a.Config.ErrorLog = quiet()
	a.StartTLS()
	t.Cleanup(a.Close)
	return a
}

func TestTenantSendsThePodsTokenOnlyToItsAPIServer(t *testing.T) {
	own, balancer, kubelet := newNamedServer(t, "own"), newNamedServer(t, apiServerName), newNamedServer(t, "kubelet")
	podCA := own.ca() + balancer.ca() + kubelet.ca()
	foreign := newNamedServer(t, apiServerName)

	plain := httptest.NewServer(foreign)
	defer plain.Close()

	s := newSigner(t)
	podToken, sameAccount := s.token(t, "vault", "vault", nil), newSigner(t).token(t, "vault", "vault", nil)
	caller := s.token(t, "longhorn-system", "default", nil)

	for _, c := range []struct {
		name          string
		podHost, host *apiServer
		conf          object
		want          string // the bearer token; "": no request
	}{
		{"own address", own, own, object{}, podToken},
		{"own address with an outdated CA", own, own, object{"kubernetes_ca_cert": foreign.ca()}, podToken},
		{"own address with a path", own, own, object{"kubernetes_host": own.URL + "/proxy"}, caller},
		{"own address, intercepted", foreign, foreign, object{}, ""},
		{"load balancer", own, balancer, object{"kubernetes_ca_cert": podCA}, podToken},
		{"load balancer without a CA", own, balancer, object{"kubernetes_ca_cert": ""}, podToken},
		{"another certificate of the cluster", own, kubelet, object{"kubernetes_ca_cert": ""}, ""},
		{"the same with a reviewer's token", own, kubelet, object{"token_reviewer_jwt": sameAccount}, sameAccount},
		{"foreign", own, foreign, object{}, caller},
		{"foreign with both CAs", own, foreign, object{"kubernetes_ca_cert": podCA + foreign.ca()}, caller},
		{"foreign without TLS", own, foreign, object{"kubernetes_host": plain.URL, "kubernetes_ca_cert": ""}, caller},
		{"foreign with a made-up token of the pod's account", own, foreign, object{"token_reviewer_jwt": sameAccount}, sameAccount},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.conf["token_reviewer_jwt"] == nil {
				c.conf["token_reviewer_jwt"] = ""
			}
			f, _ := ready(t, c.host, c.conf, nil)
			f.method.tenant = true

			host, port, err := net.SplitHostPort(c.podHost.Listener.Addr().String())
			f.env["KUBERNETES_SERVICE_HOST"], f.env["KUBERNETES_SERVICE_PORT"] = host, port
			pod := f.method.pod
			if err := errors.Join(err, os.WriteFile(pod.TokenFile, []byte(podToken), 0o600), os.WriteFile(pod.CAFile, []byte(podCA), 0o600)); err != nil {
				t.Fatal(err)
			}

			_, err = f.login(roleName, caller)

			c.host.mu.Lock()
			defer c.host.mu.Unlock()
			if c.host.bearer != c.want {
				t.Errorf("the host got %q, want %q; login: %v", c.host.bearer, c.want, err)
			}
			c.host.bearer = ""
		})
	}
}
