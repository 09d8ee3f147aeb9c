package awskms

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/usertext"
)

const (
	defaultRegion   = "us-east-1"
	metadataTimeout = 3 * time.Second        // outside EC2, nothing responds at that address
	tokenTimeout    = 500 * time.Millisecond // three attempts must fit into metadataTimeout
	maxResponse     = 1 << 20
)

// client serves one call of the seal. Calls are minutes apart, so nothing is cached: rotated files and tokens apply at once.
type client struct {
	*Seal
	env         config.EnvConfig
	profile     *config.SharedConfig // nil if the shared files lack it
	roots       *x509.CertPool       // nil: the system's
	region      string
	source      string // of the credentials, for errors
	credentials aws.Credentials
	metadata    *imds.Client // one for each call, because it remembers that IMDSv2 did not respond
	kms         *kms.Client
}

// BucketOwnsVariables reports whether variables such as AWS_ACCESS_KEY_ID and AWS_REGION are for a non-AWS bucket, such as MinIO or R2.
// If so, the seal must ignore them. endpoint is the seal's, because an emulator may serve both.
func BucketOwnsVariables(getenv func(string) string, endpoint string) bool {
	bucket := strings.TrimSpace(cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), getenv("AWS_ENDPOINTS"), getenv("AWS_S3_ENDPOINT")))
	if bucket == "" {
		return false
	}
	u, err := parseEndpoint(bucket)
	if err != nil {
		return true
	}
	for _, domain := range []string{".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu", ".api.aws"} {
		if strings.HasSuffix(strings.ToLower(u.Hostname()), domain) {
			return false
		}
	}
	own, err := parseEndpoint(endpoint)
	return err != nil || own.Host != u.Host
}

// parseEndpoint accepts a URL, or a host name, which implies HTTPS.
func parseEndpoint(endpoint string) (*url.URL, error) {
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" {
		return nil, errors.New("must be a URL such as https://kms.eu-west-1.amazonaws.com, without credentials or a query")
	}
	return u, nil
}

// connect finds the region and the credentials.
func (s *Seal) connect(ctx context.Context) (*client, error) {
	c := &client{Seal: s}
	if err := c.readEnvironment(ctx); err != nil {
		return nil, fmt.Errorf("%s: %w", sanitize(err.Error()), seal.ErrRefused)
	}
	c.metadata = c.metadataClient()
	c.region = c.findRegion(ctx)
	if !regionName.MatchString(c.region) {
		return nil, fmt.Errorf("%q is not an AWS region. Set region in the seal stanza: %w", c.region, seal.ErrRefused)
	}
	provider, err := c.findCredentials(ctx)
	if err == nil {
		c.credentials, err = provider.Retrieve(ctx)
	}
	if err == nil && !c.credentials.HasKeys() {
		err = errNoKeys
	}
	if err != nil {
		return nil, c.credentialsError(err)
	}
	// NewFromConfig would follow AWS_ENDPOINT_URL, and send the data key to the snapshot bucket's server.
	options := kms.Options{Region: c.region, HTTPClient: c.httpClient(http.ProxyFromEnvironment), Retryer: newRetryer(),
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return c.credentials, nil })}
	if s.config.Endpoint != "" {
		options.BaseEndpoint = &s.config.Endpoint
	} else {
		options.EndpointOptions = kms.EndpointResolverOptions{UseFIPSEndpoint: c.env.UseFIPSEndpoint, UseDualStackEndpoint: c.env.UseDualStackEndpoint}
	}
	c.kms = kms.New(options)
	return c, nil
}

// readEnvironment reads the SDK's variables and shared files, except the variables that are meant for a bucket.
func (c *client) readEnvironment(ctx context.Context) (err error) {
	if c.env, err = config.NewEnvConfig(); err != nil {
		return err
	}
	if BucketOwnsVariables(os.Getenv, c.config.Endpoint) {
		c.env.Credentials, c.env.Region, c.env.CustomCABundle = aws.Credentials{}, "", ""
	}
	if c.config.IgnoreVariables {
		c.env.Credentials, c.env.Region, c.env.SharedConfigProfile = aws.Credentials{}, "", ""
	}
	if path := c.env.CustomCABundle; path != "" {
		pem, err := usertext.ReadPEM(path)
		if err == nil {
			c.roots, err = usertext.CertPool(string(pem), usertext.Servers)
		}
		if err != nil {
			return fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
	}
	return c.readProfile(ctx)
}

func (c *client) findRegion(ctx context.Context) string {
	region := cmp.Or(c.config.Region, c.env.Region)
	if region == "" && c.profile != nil {
		region = c.profile.Region
	}
	if region != "" {
		return region
	}
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	if out, err := c.metadata.GetRegion(ctx, nil); err == nil {
		return out.Region
	}
	return defaultRegion
}

func (c *client) metadataClient() *imds.Client {
	options := imds.Options{HTTPClient: metadataHTTPClient{c.httpClient(nil)}, Retryer: newRetryer(), EndpointMode: c.env.EC2IMDSEndpointMode}
	if disabled := c.env.EC2IMDSv1Disabled; disabled != nil && *disabled {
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

// newRetryer retries only briefly. The node retries indefinitely, but tries its other seals first.
func newRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 100 * time.Millisecond, nil })
	})
}

// httpClient follows no redirect, because requests carry keys.
func (c *client) httpClient(proxy func(*http.Request) (*url.URL, error)) *http.Client {
	transport := &http.Transport{Proxy: proxy}
	c.configureTransport(transport)
	return &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// configureTransport uses one connection for each request, so a limit on the connection bounds the response.
func (c *client) configureTransport(t *http.Transport) {
	t.DisableKeepAlives, t.DisableCompression, t.ForceAttemptHTTP2 = true, true, false
	t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: c.roots}
	t.TLSHandshakeTimeout = c.timeout
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := c.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &limitedConn{conn, maxResponse}, nil
	}
}

var errTooLarge = errors.New("the response is larger than 1 MiB")

type limitedConn struct {
	net.Conn
	remaining int
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.remaining <= 0 {
		return 0, errTooLarge
	}
	n, err := c.Conn.Read(p)
	c.remaining -= n
	return n, err
}
