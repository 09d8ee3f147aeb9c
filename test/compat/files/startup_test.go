package files_test

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func pidFile(r *run) {
	r.startUninitialized(`pid_file = "$DIR/server.pid"`)
	r.describePIDFile("server.pid", r.node.PID(), r.node.Terminate)
}

// describePIDFile describes the file before and after it stops the process.
func (r *run) describePIDFile(name string, pid int, stop func() error) {
	r.awaitFiles(name)
	r.describeModes(name)
	r.fact("%s contains %q", name, strings.ReplaceAll(string(r.readFile(name)), strconv.Itoa(pid), "<pid>"))

	r.check(stop())
	_, err := os.Stat(r.path(name))
	r.factIf(os.IsNotExist(err), "%s is removed on exit", name)
}

func devTLS(r *run) {
	r.check(os.Mkdir(r.path("tls"), 0o700))
	r.startProcess("server", "-dev-tls", "-dev-tls-cert-dir=tls", "-dev-listen-address="+freeport.Addr(r))
	r.awaitFiles(".vault-token")
	r.describeText(".vault-token")
	r.describeModes("tls")

	entries, err := os.ReadDir(r.path("tls"))
	r.check(err)
	for _, entry := range entries {
		r.describePEM("tls/" + entry.Name())
	}
}

func (r *run) describePEM(name string) {
	block, _ := pem.Decode(r.readFile(name))
	if block == nil {
		return
	}

	r.fact("%s starts with a %s", name, block.Type)
	if block.Type != "CERTIFICATE" {
		return
	}

	certificate, err := x509.ParseCertificate(block.Bytes)
	r.check(err)
	r.factIf(certificate.IsCA, "%s is a CA", name)
	for _, host := range []string{"localhost", "127.0.0.1", "::1"} {
		r.factIf(certificate.VerifyHostname(host) == nil, "%s is valid for %s", name, host)
	}
}

func devCluster(r *run) {
	server := r.startProcess("server", "-dev-tls", "-dev-tls-cert-dir="+r.dir, "-dev-listen-address="+freeport.Addr(r),
		"-dev-cluster-json=cluster.json", "-pprof-dump-dir=profiles")
	r.awaitFiles("cluster.json")
	r.describeModes("cluster.json")
	r.describeJSON("cluster.json", r.readFile("cluster.json"), "api_address", "ca_cert_path")

	r.check(server.Stop())
	r.describeModes("profiles")
}

func emergencyToken(r *run) {
	r.startUninitialized(`
		emergency_token_file = "$DIR/token"
		seal "static" {
			current_key_id = "test"
			current_key    = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
		}
		initialize "base" {
			request "userpass" {
				operation = "update"
				path      = "sys/auth/userpass"
				data      = { type = "userpass" }
			}
		}`)
	r.awaitFiles("token")
	r.describeText("token")
}
