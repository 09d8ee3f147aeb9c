//go:build integration

package e2e_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// bucketEndpoint is the address of the S3 server for pods. It is a name, so that it is the same in every cluster.
const bucketEndpoint = "http://bucket.default:9000"

const bucketService = `
apiVersion: v1
kind: Service
metadata: {name: bucket, namespace: default}
spec: {ports: [{port: 9000}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: bucket, namespace: default, labels: {kubernetes.io/service-name: bucket}}
addressType: IPv4
endpoints: [{addresses: [%s]}]
ports: [{name: "", port: %d}]
`

// connectBucket forwards bucketEndpoint to an S3 server on loopback, which is outside the cluster and outlives it.
func (p *pods) connectBucket(t *testing.T, s3 s3test.Access) {
	t.Helper()
	p.pipe(t, fmt.Sprintf(bucketService, p.cluster.HostAddress(), p.expose(t, s3.Endpoint).Port), "create", "-f", "-")
}

// expose returns an address at which nodes and pods reach an HTTP server on this machine's loopback.
func (p *pods) expose(t *testing.T, endpoint string) *net.TCPAddr {
	t.Helper()
	target, err := url.Parse(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(p.cluster.HostAddress(), "0"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: httputil.NewSingleHostReverseProxy(target), ReadHeaderTimeout: time.Minute}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return listener.Addr().(*net.TCPAddr)
}

// awaitBucket waits until every server reaches the bucket. A new Service takes a moment on each node.
func (p *pods) awaitBucket(t *testing.T) {
	t.Helper()
	for name := range p.servers(t, "vault") {
		poll.Within(t, poll.Timeout, func() error {
			if out, err := p.inPod(t, "vault", name, "timeout", "5", "wget", "-q", "-O", "/dev/null", bucketEndpoint); err != nil && !strings.Contains(out, " HTTP/1.1 4") {
				return fmt.Errorf("%s does not reach the bucket: %v\n%s", name, err, out)
			}
			return nil
		})
	}
}

// awaitBucketKey waits until the walkthrough's Secret has this access key.
func (p *pods) awaitBucketKey(t *testing.T, want string) {
	t.Helper()
	p.kubectl(t, "wait", "--for=create", "secret/r2-longhorn-secret", "-n", secretSpace, "--timeout=3m")
	poll.Within(t, 3*time.Minute, func() error {
		if got := p.secret(t, secretSpace, "r2-longhorn-secret"); got["AWS_ACCESS_KEY_ID"] != want || len(got) != 3 {
			return fmt.Errorf("the Secret has %v, want three keys with the ID %s", got, want)
		}
		return nil
	})
}
