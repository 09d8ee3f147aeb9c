package awskms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"github.com/strongroom/strongroom/internal/storage/awsauth"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// client serves one call of the seal. Calls are minutes apart, so nothing is cached: rotated files and tokens apply at once.
type client struct {
	*Seal
	auth *awsauth.Reader
	kms  *kms.Client
}

// BucketOwnsVariables reports whether variables such as AWS_ACCESS_KEY_ID and AWS_REGION are for a non-AWS bucket, such as MinIO or R2.
// If so, the seal must ignore them. endpoint is the seal's, because an emulator may serve both.
func BucketOwnsVariables(getenv func(string) string, endpoint string) bool {
	bucketEndpoint := strings.TrimSpace(
		cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), getenv("AWS_ENDPOINTS"), getenv("AWS_S3_ENDPOINT")))
	if bucketEndpoint == "" {
		return false
	}

	u, err := parseEndpoint(bucketEndpoint)
	if err != nil {
		return true
	}
	for _, domain := range []string{".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu", ".api.aws"} {
		if strings.HasSuffix(strings.ToLower(u.Hostname()), domain) {
			return false
		}
	}

	sealURL, err := parseEndpoint(endpoint)
	servesBoth := err == nil && sealURL.Host == u.Host
	return !servesBoth
}

// parseEndpoint accepts a URL, or a host name, which implies HTTPS.
func parseEndpoint(endpoint string) (*url.URL, error) {
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}

	u, err := url.Parse(endpoint)
	isHTTP := err == nil && (u.Scheme == "https" || u.Scheme == "http")
	if !isHTTP || u.Hostname() == "" || u.User != nil || u.RawQuery != "" {
		return nil, errors.New("must be a URL such as https://kms.eu-west-1.amazonaws.com, without credentials or a query")
	}
	return u, nil
}

// connect finds the region and the credentials.
func (s *Seal) connect(ctx context.Context) (*client, error) {
	auth, err := awsauth.New(ctx, awsauth.Config{
		Getenv:          s.getenv,
		Timeout:         s.timeout,
		Dial:            s.dial,
		Region:          s.config.Region,
		SharedVariables: s.config.SharedVariables,
		Key: aws.Credentials{
			AccessKeyID:     s.config.AccessKey,
			SecretAccessKey: string(s.config.SecretKey),
			SessionToken:    string(s.config.SessionToken),
		},
		CredentialsFile:      s.config.CredentialsFile,
		Profile:              s.config.Profile,
		RoleARN:              s.config.RoleARN,
		RoleSessionName:      s.config.RoleSessionName,
		WebIdentityTokenFile: s.config.WebIdentityTokenFile,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", sanitize(err.Error()), seal.ErrRefused)
	}
	if !regionName.MatchString(auth.Region) {
		return nil, fmt.Errorf("%q is not an AWS region. Set region in the seal stanza: %w", auth.Region, seal.ErrRefused)
	}

	c := &client{Seal: s, auth: auth}
	credentials, err := auth.Retrieve(ctx)
	if err != nil {
		return nil, c.credentialsError(err)
	}

	// NewFromConfig would follow AWS_ENDPOINT_URL, and send the data key to the snapshot bucket's server.
	options := kms.Options{
		Region:      auth.Region,
		HTTPClient:  auth.HTTPClient(http.ProxyFromEnvironment),
		Retryer:     awsauth.NewRetryer(),
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return credentials, nil }),
	}
	if s.config.Endpoint != "" {
		options.BaseEndpoint = &s.config.Endpoint
	} else {
		options.EndpointOptions.UseFIPSEndpoint, options.EndpointOptions.UseDualStackEndpoint = auth.EndpointVariants()
	}
	c.kms = kms.New(options)
	return c, nil
}

// getenv hides the variables that are meant for a bucket, or that the stanza disallows.
func (s *Seal) getenv(name string) string {
	hidden := false
	switch name {
	case "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_REGION", "AWS_DEFAULT_REGION":
		hidden = s.config.IgnoreVariables || BucketOwnsVariables(os.Getenv, s.config.Endpoint)
	case "AWS_CA_BUNDLE":
		hidden = BucketOwnsVariables(os.Getenv, s.config.Endpoint)
	case "AWS_PROFILE", "AWS_DEFAULT_PROFILE":
		hidden = s.config.IgnoreVariables
	}
	if hidden {
		return ""
	}
	return os.Getenv(name)
}
