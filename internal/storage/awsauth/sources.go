package awsauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

func static(key aws.Credentials) aws.CredentialsProvider {
	return aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return key, nil })
}

// envCredentials returns the access key in the environment, and whether there is one.
func (r *Reader) envCredentials() (aws.Credentials, bool) {
	key := aws.Credentials{
		AccessKeyID:     r.env("AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"),
		SecretAccessKey: r.env("AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"),
		SessionToken:    r.env("AWS_SESSION_TOKEN"),
	}
	if r.config.Bucket {
		return key, key.AccessKeyID != "" || key.SecretAccessKey != ""
	}
	return key, key.HasKeys()
}

// findProvider defines the order of the sources.
func (r *Reader) findProvider(ctx context.Context) (provider aws.CredentialsProvider, err error) {
	c := r.config
	variables, hasVariables := r.envCredentials()
	switch {
	case c.WebIdentityTokenFile != "":
		return r.webIdentity(c.WebIdentityTokenFile)
	case c.Key.AccessKeyID != "":
		provider, r.Source = static(c.Key), "the configuration"
		if !c.Bucket && c.Key.AccessKeyID == variables.AccessKeyID { // the server copies variables into the stanza
			r.Source = SourceVariables
		}
	case hasVariables && !c.SharedVariables:
		provider, r.Source = static(variables), SourceVariables
	default:
		provider, err = r.profileProvider(ctx)
		if err != nil {
			return provider, err
		}
	}

	if provider == nil { // the profile has no credentials
		tokenFile := r.env("AWS_WEB_IDENTITY_TOKEN_FILE")
		sealHasRole := !c.Bucket && r.env("AWS_ROLE_ARN") != ""
		sealHasContainerToken := !c.Bucket && r.env(containerTokenFile) != ""
		switch {
		case tokenFile != "" || sealHasRole:
			return r.webIdentity(tokenFile)
		case r.env(containerPath, containerURI) != "" || sealHasContainerToken:
			provider, err = r.containerIdentity()
			if err != nil {
				return provider, err
			}
		case hasVariables:
			provider, r.Source = static(variables), SourceVariables
		default:
			provider = ec2rolecreds.New(func(o *ec2rolecreds.Options) { o.Client = r.metadata })
			r.Source = SourceInstance
		}
	}
	if c.RoleARN == "" {
		return provider, nil
	}

	r.Source = "role_arn, assumed with " + r.Source
	setSessionName := func(o *stscreds.AssumeRoleOptions) { o.RoleSessionName = r.sessionName() }
	return stscreds.NewAssumeRoleProvider(r.stsClient(provider), c.RoleARN, setSessionName), nil
}

func (r *Reader) sessionName() string {
	return cmp.Or(r.config.RoleSessionName, r.env("AWS_ROLE_SESSION_NAME"), "strongroom")
}

// stsEndpoint ignores AWS_ENDPOINT_URL except for a bucket: the bucket's server must not get a token that unseals.
func (r *Reader) stsEndpoint() string {
	if r.config.Bucket {
		return r.env("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL")
	}
	return r.env("AWS_ENDPOINT_URL_STS")
}

func (r *Reader) stsClient(provider aws.CredentialsProvider) *sts.Client {
	options := sts.Options{Region: r.Region, Credentials: provider, HTTPClient: r.HTTPClient(http.ProxyFromEnvironment),
		Retryer: retry.AddWithErrorCodes(NewRetryer(), "InvalidIdentityToken")} // STS also reports an unreachable issuer this way

	if endpoint := r.stsEndpoint(); endpoint != "" {
		options.BaseEndpoint = &endpoint
		if r.config.Bucket { // its request is unsigned, and the SDK refuses some regions of other S3 servers
			options.Region = "us-east-1"
		}
	} else {
		options.EndpointOptions.UseFIPSEndpoint, options.EndpointOptions.UseDualStackEndpoint = r.EndpointVariants()
	}
	return sts.New(options)
}

// webIdentity exchanges a service account's token for a role, as IRSA sets it up. MinIO's STS needs no role.
func (r *Reader) webIdentity(tokenFile string) (aws.CredentialsProvider, error) {
	r.Source = "the pod's web identity"
	role := cmp.Or(r.config.RoleARN, r.env("AWS_ROLE_ARN"))
	switch {
	case role == "" && r.stsEndpoint() == "":
		return nil, errors.New("a web identity token file is configured, but neither role_arn nor AWS_ROLE_ARN is set")
	case tokenFile == "":
		return nil, errors.New("AWS_ROLE_ARN is set, but AWS_WEB_IDENTITY_TOKEN_FILE is not. " +
			"To assume a role without a web identity token, unset AWS_ROLE_ARN and set role_arn")
	}

	token, err := r.readToken(tokenFile)
	if err != nil {
		return nil, err
	}

	// The SDK's own provider panics at a response without credentials.
	return aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		out, err := r.stsClient(nil).AssumeRoleWithWebIdentity(ctx, &sts.AssumeRoleWithWebIdentityInput{
			RoleArn:          &role,
			RoleSessionName:  new(r.sessionName()),
			WebIdentityToken: &token,
		})
		if err != nil {
			return aws.Credentials{}, err
		}
		if out.Credentials == nil {
			return aws.Credentials{}, nil // Retrieve reports the missing keys
		}

		c := out.Credentials
		return aws.Credentials{
			AccessKeyID:     aws.ToString(c.AccessKeyId),
			SecretAccessKey: aws.ToString(c.SecretAccessKey),
			SessionToken:    aws.ToString(c.SessionToken),
			Expires:         aws.ToTime(c.Expiration),
		}, nil
	}), nil
}

func (r *Reader) readToken(path string) (string, error) {
	content, err := os.ReadFile(path)
	token := strings.TrimSpace(strings.TrimPrefix(string(content), "\ufeff"))
	r.secrets = append(r.secrets, token)
	return token, err
}

const (
	containerURI       = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
	containerPath      = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
	containerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"
)

// containerIdentity uses the EKS Pod Identity or ECS agent.
func (r *Reader) containerIdentity() (_ aws.CredentialsProvider, err error) {
	r.Source = "the pod's or container's identity"
	address := r.env(containerURI)
	token := r.env("AWS_CONTAINER_AUTHORIZATION_TOKEN")
	if path := r.env(containerPath); path != "" {
		address = "http://169.254.170.2" + path
	}
	if !isContainerEndpoint(address) {
		return nil, fmt.Errorf("%s must be an https URL, or point to a loopback or link-local address", containerURI)
	}

	r.secrets = append(r.secrets, token)
	if path := r.env(containerTokenFile); path != "" {
		token, err = r.readToken(path)
		if err != nil {
			return nil, err
		}
	}

	return endpointcreds.New(address, func(o *endpointcreds.Options) {
		o.HTTPClient = r.HTTPClient(nil)
		o.Retryer = NewRetryer()
		o.AuthorizationToken = token
	}), nil
}

// isContainerEndpoint reports whether the pod's token can go to address without crossing a network in clear text.
func isContainerEndpoint(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}

	ip, _ := netip.ParseAddr(u.Hostname())
	isLocal := u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsLinkLocalUnicast() || ip == netip.MustParseAddr("fd00:ec2::23")
	return u.Scheme == "https" || isLocal
}
