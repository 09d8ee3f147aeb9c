package awsauth

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
)

const (
	metadataTimeout = 3 * time.Second        // outside EC2, nothing responds at that address
	tokenTimeout    = 500 * time.Millisecond // three attempts must fit into metadataTimeout
	maxResponse     = 1 << 20
)

// EndpointVariants returns which of a service's default endpoints the environment selects.
func (r *Reader) EndpointVariants() (fips aws.FIPSEndpointState, dualStack aws.DualStackEndpointState) {
	if r.isTrue("AWS_USE_FIPS_ENDPOINT") {
		fips = aws.FIPSEndpointStateEnabled
	}
	if r.isTrue("AWS_USE_DUALSTACK_ENDPOINT") {
		dualStack = aws.DualStackEndpointStateEnabled
	}
	return fips, dualStack
}

func (r *Reader) metadataClient() *imds.Client {
	options := imds.Options{
		HTTPClient:        metadataHTTPClient{r.HTTPClient(nil)},
		Retryer:           NewRetryer(),
		ClientEnableState: imds.ClientEnabled,
		Endpoint:          r.env("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
	}

	// Config.Getenv cannot override the process's setting for the default address.
	defaultDisabled := options.Endpoint == "" && strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true")
	if r.isTrue("AWS_EC2_METADATA_DISABLED") || defaultDisabled {
		options.ClientEnableState = imds.ClientDisabled
	}
	if strings.EqualFold(r.env("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6") {
		options.EndpointMode = imds.EndpointModeStateIPv6
	}
	if r.isTrue("AWS_EC2_METADATA_V1_DISABLED") {
		options.EnableFallback = aws.FalseTernary
	}
	return imds.New(options)
}

// metadataHTTPClient waits only briefly for an IMDSv2 token. With a hop limit of 1, that response never reaches a pod,
// and the SDK needs time to fall back to IMDSv1. Other requests may be slow: kube2iam calls STS before it responds.
type metadataHTTPClient struct{ client *http.Client }

func (m metadataHTTPClient) Do(req *http.Request) (*http.Response, error) {
	client := *m.client
	if req.Method == http.MethodPut {
		client.Timeout = tokenTimeout
	}
	return client.Do(req)
}

// NewRetryer retries only briefly. Callers retry for longer, and a node tries its other seals first.
func NewRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 100 * time.Millisecond, nil })
	})
}

// HTTPClient follows no redirect, because requests carry keys.
func (r *Reader) HTTPClient(proxy func(*http.Request) (*url.URL, error)) *http.Client {
	transport := &http.Transport{Proxy: proxy}
	r.configureTransport(transport)
	return &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// configureTransport uses one connection for each request, so a limit on the connection bounds the response.
func (r *Reader) configureTransport(t *http.Transport) {
	t.DisableKeepAlives = true
	t.DisableCompression = true
	t.ForceAttemptHTTP2 = false
	t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: r.roots}
	t.TLSHandshakeTimeout = r.config.Timeout

	dial := r.config.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &limitedConn{conn, maxResponse}, nil
	}
}

// ErrTooLarge means that a response exceeded maxResponse.
var ErrTooLarge = errors.New("the response is larger than 1 MiB")

type limitedConn struct {
	net.Conn
	remaining int
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.remaining <= 0 {
		return 0, ErrTooLarge
	}

	n, err := c.Conn.Read(p)
	c.remaining -= n
	return n, err
}
