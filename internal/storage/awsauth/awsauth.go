// Package awsauth finds AWS credentials for the awskms seal and for buckets. It uses the AWS SDK's providers, but not its chain (ADR 36).
package awsauth

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/strongroom/strongroom/internal/usertext"
)

// Config selects one identity. Only Getenv and Timeout are required.
type Config struct {
	Getenv  func(string) string // the caller may hide variables that are meant for another service
	Timeout time.Duration       // of a request
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)

	Region                                         string // of STS
	Key                                            aws.Credentials
	CredentialsFile, Profile                       string
	RoleARN, RoleSessionName, WebIdentityTokenFile string

	// SharedVariables gives a profile and the pod's identity precedence over AWS_ACCESS_KEY_ID.
	SharedVariables bool
	// Bucket keeps the identities that buckets have always got: half an access key or a malformed file is an error, a profile's role
	// is not assumed, and AWS_ENDPOINT_URL also serves STS.
	Bucket bool
}

// Sources of credentials that callers explain further.
const (
	SourceVariables = "the environment variable AWS_ACCESS_KEY_ID"
	SourceInstance  = "the EC2 instance's role"
)

// ErrNoKeys means that a source responded without an access key.
var ErrNoKeys = errors.New("the access key ID or the secret access key is missing")

// A Reader serves one lookup. It caches nothing, so rotated files and tokens apply to the next Reader.
type Reader struct {
	Region string
	Source string // names the source that Retrieve chose, for errors

	config   Config
	profile  *config.SharedConfig // nil if the shared files lack it
	roots    *x509.CertPool       // nil: the system's
	metadata *imds.Client         // remembers that IMDSv2 did not respond
	secrets  []string
}

// New reads AWS_CA_BUNDLE and the shared files, and finds the region.
func New(ctx context.Context, c Config) (*Reader, error) {
	r := &Reader{config: c, secrets: []string{c.Key.SessionToken, c.Key.SecretAccessKey}}
	if _, err := config.NewEnvConfig(); err != nil && !c.Bucket { // a mistyped AWS_USE_FIPS_ENDPOINT must not mean false
		return nil, err
	}

	if path := r.env("AWS_CA_BUNDLE"); path != "" {
		pem, err := usertext.ReadPEM(path)
		if err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		r.roots, err = usertext.CertPool(string(pem), usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
	}

	if err := r.readProfile(ctx); err != nil && !c.Bucket { // bucketProfile checks a bucket's profile, if it is needed
		return nil, err
	}

	r.metadata = r.metadataClient()
	r.Region = r.findRegion(ctx)
	return r, nil
}

// env returns the first of the variables that is set, without the whitespace that `echo` adds.
func (r *Reader) env(names ...string) string {
	for _, name := range names {
		if value := strings.TrimSpace(r.config.Getenv(name)); value != "" {
			return value
		}
	}
	return ""
}

func (r *Reader) isTrue(variable string) bool { return strings.EqualFold(r.env(variable), "true") }

func (r *Reader) findRegion(ctx context.Context) string {
	region := cmp.Or(r.config.Region, r.env("AWS_REGION", "AWS_DEFAULT_REGION"))
	if region == "" && r.profile != nil {
		region = r.profile.Region
	}
	if region != "" {
		return region
	}

	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	if out, err := r.metadata.GetRegion(ctx, nil); err == nil {
		return out.Region
	}
	return "us-east-1"
}

// Retrieve returns the credentials of the first source that is configured. If that one fails, no other is tried: a pod whose
// own identity is broken must not act as its node. The error may quote a response, so pass its text to Redact.
func (r *Reader) Retrieve(ctx context.Context) (aws.Credentials, error) {
	provider, err := r.findProvider(ctx)
	if err != nil {
		return aws.Credentials{}, withoutProcessOutput(err)
	}

	found, err := provider.Retrieve(ctx)
	r.secrets = append(r.secrets, found.SessionToken, found.SecretAccessKey)
	if err != nil {
		return found, withoutProcessOutput(err)
	}
	if !found.HasKeys() {
		return found, ErrNoKeys
	}
	return found, nil
}

// withoutProcessOutput replaces the error of a credential_process, because it quotes the output.
func withoutProcessOutput(err error) error {
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok {
		return errors.New("its credential_process failed")
	}
	return err
}

// Redact removes the keys and tokens that r has read from untrusted text.
func (r *Reader) Redact(text string) string {
	for _, value := range r.secrets {
		if len(value) >= 8 { // a shorter one would also match ordinary text
			text = strings.NewReplacer(value, "[redacted]", url.QueryEscape(value), "[redacted]").Replace(text)
		}
	}
	return text
}
