package bucket

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/strongroom/strongroom/internal/usertext"
)

// Config locates a bucket. Only Bucket is required.
// The field comments name the matching parameters of Vault Enterprise's automated snapshots.
type Config struct {
	Bucket   string // aws_s3_bucket
	Prefix   string // path_prefix; slashes around it are ignored
	Endpoint string // aws_s3_endpoint, with or without a scheme; empty means Amazon S3
	Region   string // aws_s3_region; empty means the endpoint's region (auto for R2), or else us-east-1

	// Without an access key, credentials come from the environment, the shared files, the pod or the node.
	AccessKeyID     string // aws_access_key_id
	SecretAccessKey string // aws_secret_access_key
	SessionToken    string // aws_session_token

	DisableTLS           bool   // aws_s3_disable_tls
	ForcePathStyle       bool   // aws_s3_force_path_style; most endpoints other than Amazon's use path style anyway
	EnableKMS            bool   // aws_s3_enable_kms
	ServerSideEncryption bool   // aws_s3_server_side_encryption
	KMSKey               string // aws_s3_kms_key
	CACert               string // PEM; replaces the system's CAs for this endpoint

	StallTimeout time.Duration       // how long a request may make no progress; 0 means 30 seconds
	Getenv       func(string) string // reads the AWS_* variables; nil means os.Getenv

	// ObservePeer gets the IP address of each successful response, or the zero Addr if a proxy hides it. It may be nil.
	ObservePeer func(netip.Addr)
}

// Format prints only the location, to keep credentials out of logs.
func (c Config) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "s3://%s/%s", c.Bucket, c.Prefix) }

// env returns the first of the variables that is set.
func (c Config) env(names ...string) string {
	getenv := c.Getenv
	if getenv == nil {
		getenv = os.Getenv
	}
	for _, name := range names {
		if value := trim(getenv(name)); value != "" {
			return value
		}
	}
	return ""
}

// trim removes the byte order mark and whitespace that editors and `echo` add.
func trim(s string) string { return strings.TrimSpace(strings.TrimPrefix(s, "\ufeff")) }

// FromEnv fills in the unset endpoint, region and CA certificate from the AWS_* variables.
// It does not copy credentials: a [Bucket] finds those itself.
func FromEnv(c Config) (Config, error) {
	c.Endpoint = cmp.Or(trim(c.Endpoint), c.env("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINTS", "AWS_S3_ENDPOINT"))

	// R2 has one region, so a region in the environment is meant for another service.
	u, err := c.endpoint()
	usesR2 := err == nil && isR2(u)
	if trim(c.Region) == "" && !usesR2 {
		c.Region = c.env("AWS_REGION", "AWS_DEFAULT_REGION")
	}

	if file := c.env("AWS_CA_BUNDLE"); c.CACert == "" && file != "" {
		pem, err := usertext.ReadPEM(file)
		if err != nil {
			return c, fmt.Errorf("read AWS_CA_BUNDLE: %w", err)
		}
		c.CACert = string(pem)
	}
	return c, nil
}

// ParseURL returns a Config with the Bucket and Prefix of s3://BUCKET/PREFIX.
// As in Amazon's command line, the prefix is literal: it has no percent-encoding and no query.
func ParseURL(s string) (Config, error) {
	scheme, rest, _ := strings.Cut(trim(s), "://")
	if !strings.EqualFold(scheme, "s3") {
		return Config{}, errors.New("the URL must have the form s3://BUCKET/PREFIX; the endpoint is a separate setting")
	}

	name, prefix, _ := strings.Cut(rest, "/")
	if err := checkBucketName(name); err != nil {
		return Config{}, err
	}
	prefix, err := cleanPrefix(prefix)
	return Config{Bucket: name, Prefix: prefix}, err
}

// checkBucketName does not quote a bad name, which may be a URL with credentials.
func checkBucketName(name string) error {
	if name == "" {
		return errors.New("the bucket name is missing")
	}
	if s3utils.CheckValidBucketName(name) != nil || strings.Contains(name, ":") {
		return errors.New("the bucket name is invalid: use 3 to 63 letters, digits, dots and hyphens, not a URL or a path")
	}
	return nil
}

// cleanPrefix drops empty segments, and refuses what servers and proxies would rewrite.
func cleanPrefix(prefix string) (string, error) {
	segments := strings.FieldsFunc(trim(prefix), func(r rune) bool { return r == '/' })
	for _, segment := range segments {
		if segment == "." || segment == ".." {
			return "", errors.New(`the prefix must not contain the segments "." or ".."`)
		}
	}

	prefix = strings.Join(segments, "/")
	if len(prefix) > 700 || !utf8.ValidString(prefix) || strings.ContainsFunc(prefix, unicode.IsControl) || prefix != trim(prefix) {
		return "", errors.New("the prefix must be at most 700 bytes of UTF-8, without control characters or surrounding spaces")
	}
	return prefix, nil
}

func (c Config) normalize() (_ Config, endpoint *url.URL, err error) {
	for _, field := range []*string{&c.Bucket, &c.Region, &c.AccessKeyID, &c.SecretAccessKey, &c.SessionToken, &c.KMSKey} {
		*field = trim(*field)
	}

	if err := checkBucketName(c.Bucket); err != nil {
		return c, nil, err
	}
	c.Prefix, err = cleanPrefix(c.Prefix)
	if err != nil {
		return c, nil, err
	}
	endpoint, err = c.endpoint()
	if err != nil {
		return c, nil, err
	}
	c.Region = cmp.Or(c.Region, defaultRegion(endpoint))
	c.StallTimeout = cmp.Or(c.StallTimeout, 30*time.Second)

	hasHalfOfKey := (c.AccessKeyID == "") != (c.SecretAccessKey == "")
	hasTokenWithoutKey := c.SessionToken != "" && c.AccessKeyID == ""
	switch {
	case !regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`).MatchString(c.Region):
		err = errors.New("the region is invalid: use a name such as us-east-1, or auto for R2")
	case hasHalfOfKey, hasTokenWithoutKey:
		err = errors.New("the credentials are incomplete: set both the access key ID and the secret access key, or neither")
	case c.EnableKMS && c.ServerSideEncryption:
		err = errors.New("aws_s3_enable_kms and aws_s3_server_side_encryption cannot both be set")
	case c.KMSKey != "" && !c.EnableKMS:
		err = errors.New("aws_s3_kms_key needs aws_s3_enable_kms=true")
	}
	return c, endpoint, err
}

// endpoint returns only the scheme and host.
func (c Config) endpoint() (*url.URL, error) {
	raw := cmp.Or(trim(c.Endpoint), "s3.amazonaws.com")
	if !strings.Contains(raw, "://") {
		if c.DisableTLS {
			raw = "http://" + raw
		} else {
			raw = "https://" + raw
		}
	}

	u, err := url.Parse(raw)
	if err != nil || !isPlainHTTPURL(u) {
		return nil, errors.New("the endpoint must have the form https://HOST or https://HOST:PORT")
	}

	// R2's dashboard shows the endpoint with the bucket appended.
	if path := strings.Trim(u.Path, "/"); path != "" && path != trim(c.Bucket) {
		return nil, fmt.Errorf("the endpoint's path must be empty or the bucket's name: use %s://%s", u.Scheme, u.Host)
	}

	u = &url.URL{Scheme: u.Scheme, Host: strings.ToLower(u.Host)}
	// Backblaze's and Amazon's consoles show it with the bucket in front.
	host, startsWithBucket := strings.CutPrefix(u.Host, trim(c.Bucket)+".")
	isAmazonOrBackblaze := strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".backblazeb2.com")
	if startsWithBucket && strings.HasPrefix(host, "s3.") && isAmazonOrBackblaze {
		u.Host = host
	}
	return u, nil
}

// isPlainHTTPURL reports whether u is an HTTP or HTTPS URL with a host, and without credentials, query or fragment.
func isPlainHTTPURL(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	return isHTTP && u.Hostname() != "" && u.User == nil && u.RawQuery == "" && u.Fragment == ""
}

func isR2(endpoint *url.URL) bool {
	return strings.HasSuffix(endpoint.Hostname(), ".r2.cloudflarestorage.com")
}

// defaultRegion is never empty, or the library would call GetBucketLocation, which a restricted token may not allow.
func defaultRegion(endpoint *url.URL) string {
	if isR2(endpoint) {
		return "auto"
	}
	if rest, ok := strings.CutSuffix(endpoint.Hostname(), ".backblazeb2.com"); ok {
		return strings.TrimPrefix(rest, "s3.")
	}
	return cmp.Or(s3utils.GetRegionFromURL(*endpoint), "us-east-1")
}
