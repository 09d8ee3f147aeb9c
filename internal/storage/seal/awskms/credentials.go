package awskms

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
)

const (
	sourceInstance  = "the EC2 instance's role"
	sourceVariables = "AWS_ACCESS_KEY_ID, which is also used for snapshot buckets"
)

// findCredentials returns the first source that is configured. If that one fails, no other is tried:
// a pod whose own identity is broken must not act as its node.
func (c *client) findCredentials(ctx context.Context) (provider aws.CredentialsProvider, err error) {
	fromVariables := func() aws.CredentialsProvider {
		c.source = sourceVariables
		return credentials.StaticCredentialsProvider{Value: c.env.Credentials}
	}
	switch {
	case c.config.WebIdentityTokenFile != "":
		return c.webIdentity(c.config.WebIdentityTokenFile)
	case c.config.AccessKey != "":
		if c.source = "the access key"; c.config.AccessKey == os.Getenv("AWS_ACCESS_KEY_ID") {
			c.source = sourceVariables
		}
		provider = credentials.NewStaticCredentialsProvider(c.config.AccessKey, string(c.config.SecretKey), string(c.config.SessionToken))
	case c.env.Credentials.HasKeys() && !c.config.SharedVariables:
		provider = fromVariables()
	case c.profile != nil && hasCredentials(c.profile):
		provider, err = c.sharedProfile(ctx)
	case c.config.Profile != "" || c.config.CredentialsFile != "":
		c.source = "the shared credentials file"
		err = fmt.Errorf("the profile %q has no credentials", c.profileName())
	case c.env.WebIdentityTokenFilePath != "" || c.env.RoleARN != "":
		return c.webIdentity(c.env.WebIdentityTokenFilePath)
	case cmp.Or(c.env.ContainerCredentialsRelativePath, c.env.ContainerCredentialsEndpoint, os.Getenv(containerTokenFile)) != "":
		provider, err = c.containerIdentity()
	case c.env.Credentials.HasKeys():
		provider = fromVariables()
	default:
		c.source = sourceInstance
		provider = ec2rolecreds.New(func(o *ec2rolecreds.Options) { o.Client = c.metadata })
	}
	if err != nil || c.config.RoleARN == "" {
		return provider, err
	}
	c.source = "role_arn, assumed with " + c.source
	return stscreds.NewAssumeRoleProvider(c.stsClient(provider), c.config.RoleARN, func(o *stscreds.AssumeRoleOptions) { o.RoleSessionName = c.sessionName() }), nil
}

func (c *client) sessionName() string {
	return cmp.Or(c.config.RoleSessionName, c.env.RoleSessionName, "strongroom")
}

// stsClient ignores AWS_ENDPOINT_URL: the bucket's server must not get the pod's token.
func (c *client) stsClient(provider aws.CredentialsProvider) *sts.Client {
	options := sts.Options{Region: c.region, Credentials: provider, HTTPClient: c.httpClient(http.ProxyFromEnvironment), Retryer: newRetryer()}
	if endpoint := os.Getenv("AWS_ENDPOINT_URL_STS"); endpoint != "" {
		options.BaseEndpoint = &endpoint
	} else {
		options.EndpointOptions = sts.EndpointResolverOptions{UseFIPSEndpoint: c.env.UseFIPSEndpoint, UseDualStackEndpoint: c.env.UseDualStackEndpoint}
	}
	return sts.New(options)
}

// webIdentity exchanges a service account's token for a role, as IRSA sets it up.
func (c *client) webIdentity(tokenFile string) (aws.CredentialsProvider, error) {
	c.source = "the pod's web identity"
	role := cmp.Or(c.config.RoleARN, c.env.RoleARN)
	switch {
	case role == "":
		return nil, errors.New("a web identity token file is configured, but neither role_arn nor AWS_ROLE_ARN is set")
	case tokenFile == "":
		return nil, errors.New("AWS_ROLE_ARN is set, but AWS_WEB_IDENTITY_TOKEN_FILE is not. To assume a role without a web identity token, unset AWS_ROLE_ARN and set role_arn")
	}
	return stscreds.NewWebIdentityRoleProvider(c.stsClient(nil), role, stscreds.IdentityTokenFile(tokenFile),
		func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName = c.sessionName() }), nil
}

const containerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"

// containerIdentity uses the EKS Pod Identity or ECS agent.
func (c *client) containerIdentity() (aws.CredentialsProvider, error) {
	c.source = "the pod's or container's identity"
	address := c.env.ContainerCredentialsEndpoint
	if path := c.env.ContainerCredentialsRelativePath; path != "" {
		address = "http://169.254.170.2" + path
	}
	if u, err := url.Parse(address); err != nil || u.Scheme != "https" && !isLocalAgent(u.Hostname()) {
		return nil, errors.New("AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https URL, or point to a loopback address or to the EKS or ECS agent")
	}
	token := c.env.ContainerAuthorizationToken
	if path := os.Getenv(containerTokenFile); path != "" {
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		token = strings.TrimSpace(string(content))
	}
	return endpointcreds.New(address, func(o *endpointcreds.Options) {
		o.HTTPClient, o.Retryer, o.AuthorizationToken = c.httpClient(nil), newRetryer(), token
	}), nil
}

// isLocalAgent reports whether host may get the pod's token without TLS.
func isLocalAgent(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && (ip.IsLoopback() || slices.Contains([]string{"169.254.170.2", "169.254.170.23", "fd00:ec2::23"}, ip.String()))
}

func (c *client) profileName() string {
	return cmp.Or(c.env.SharedConfigProfile, c.config.Profile, "default")
}

func (c *client) sharedFiles() (credentialFiles, configFiles []string) {
	return []string{cmp.Or(c.config.CredentialsFile, c.env.SharedCredentialsFile, config.DefaultSharedCredentialsFilename())},
		[]string{cmp.Or(c.env.SharedConfigFile, config.DefaultSharedConfigFilename())}
}

// readProfile reads ~/.aws or the files that replace it. Only the default profile may be missing.
func (c *client) readProfile(ctx context.Context) error {
	credentialFiles, configFiles := c.sharedFiles()
	profile, err := config.LoadSharedConfigProfile(ctx, c.profileName(), func(o *config.LoadSharedConfigOptions) {
		o.CredentialsFiles, o.ConfigFiles = credentialFiles, configFiles
	})
	_, missing := errors.AsType[config.SharedConfigProfileNotExistError](err)
	switch {
	case err == nil:
		c.profile = &profile
	case !missing:
		return fmt.Errorf("the profile %q is unusable: %w", c.profileName(), err)
	case c.profileName() != "default" && c.config.AccessKey == "" && !c.env.Credentials.HasKeys():
		return fmt.Errorf("the profile %q is in neither %s nor %s", c.profileName(), credentialFiles[0], configFiles[0])
	}
	return nil
}

func hasCredentials(p *config.SharedConfig) bool {
	return p.Credentials.HasKeys() || cmp.Or(p.RoleARN, p.CredentialProcess, p.SSOSessionName, p.SSOStartURL, p.LoginSession) != ""
}

// sharedProfile leaves the profile to the SDK: it may hold keys, assume a role, or run a credential_process.
func (c *client) sharedProfile(ctx context.Context) (aws.CredentialsProvider, error) {
	c.source = fmt.Sprintf("the profile %q", c.profileName())
	credentialFiles, configFiles := c.sharedFiles()
	httpClient := awshttp.NewBuildableClient().WithTimeout(c.timeout).WithTransportOptions(c.configureTransport, func(t *http.Transport) {
		if c.roots == nil { // the SDK adds AWS_CA_BUNDLE to this pool, and would otherwise trust only the bucket's CA
			t.TLSClientConfig.RootCAs, _ = x509.SystemCertPool()
		}
	})
	loaded, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(c.profileName()), config.WithRegion(c.region),
		config.WithSharedCredentialsFiles(credentialFiles), config.WithSharedConfigFiles(configFiles), config.WithHTTPClient(httpClient),
		config.WithRetryer(newRetryer), config.WithDefaultsMode(aws.DefaultsModeLegacy), config.WithLogger(logging.Nop{}))
	return loaded.Credentials, err
}
