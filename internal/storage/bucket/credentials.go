package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// credentialChain uses the first source that is configured. If that source fails, it does not try the next,
// which could be another identity. The library's own chain would fall back to anonymous requests.
type credentialChain struct {
	config Config
	last   atomic.Pointer[foundCredentials]
}

type foundCredentials struct {
	value   credentials.Value
	source  string
	refresh time.Time
}

// errNotConfigured makes the chain try the next source.
var errNotConfigured = errors.New("not configured")

func (c *credentialChain) IsExpired() bool {
	last := c.last.Load()
	return last == nil || time.Now().After(last.refresh)
}

func (c *credentialChain) Retrieve() (credentials.Value, error) {
	return c.RetrieveWithCredContext(nil)
}

// RetrieveWithCredContext ignores the library's HTTP client, which trusts the bucket's CA and expects S3 responses.
func (c *credentialChain) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	for _, source := range []struct {
		name     string
		retrieve func(context.Context) (credentials.Value, error)
	}{
		{"the configuration", c.explicit}, {"the environment", c.environment}, {"the shared credentials file", c.sharedFiles},
		{"the pod's web identity", c.webIdentity}, {"the container credentials endpoint", c.container}, {"the node's identity", c.node},
	} {
		value, err := source.retrieve(ctx)
		if err == errNotConfigured {
			continue
		}
		if err == nil {
			err = checkCredentials(value)
		}
		if err != nil {
			return credentials.Value{}, &causeError{ErrCredentials, fmt.Sprintf("cannot use the credentials from %s: %s", source.name, c.sanitize(err.Error()))}
		}
		value.SignerType = credentials.SignatureV4
		lifetime := time.Minute // files may be rotated
		if !value.Expiration.IsZero() {
			lifetime = time.Until(value.Expiration) / 2
		}
		c.last.Store(&foundCredentials{value, source.name, time.Now().Add(lifetime)})
		return value, nil
	}
	return credentials.Value{}, &causeError{ErrCredentials,
		"no credentials found; configure an access key, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the pod an IAM role"}
}

func checkCredentials(v credentials.Value) error {
	if v.AccessKeyID == "" || v.SecretAccessKey == "" {
		return errors.New("the access key ID or the secret access key is missing")
	}
	if strings.ContainsFunc(v.AccessKeyID+v.SessionToken, func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII }) {
		return errors.New("the access key ID or session token contains a space or an invalid character; copy it again")
	}
	return nil
}

func (c *credentialChain) source() string {
	return cmp.Or(c.last.Load(), &foundCredentials{source: "the configuration"}).source
}

// sanitize redacts the current credentials from untrusted text, and shortens it.
func (c *credentialChain) sanitize(text string) string {
	v := cmp.Or(c.last.Load(), &foundCredentials{}).value
	return sanitize(text, v.SessionToken, v.SecretAccessKey, v.AccessKeyID)
}

func staticCredentials(id, secret, token string) (credentials.Value, error) {
	if id == "" && secret == "" {
		return credentials.Value{}, errNotConfigured
	}
	return credentials.Value{AccessKeyID: id, SecretAccessKey: secret, SessionToken: token}, nil
}

func (c *credentialChain) explicit(context.Context) (credentials.Value, error) {
	return staticCredentials(c.config.AccessKeyID, c.config.SecretAccessKey, c.config.SessionToken)
}

func (c *credentialChain) environment(context.Context) (credentials.Value, error) {
	env := c.config.env
	return staticCredentials(env("AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"), env("AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"), env("AWS_SESSION_TOKEN"))
}

func (c *credentialChain) sharedFiles(ctx context.Context) (credentials.Value, error) {
	env := c.config.env
	profile := cmp.Or(env("AWS_PROFILE"), "default")
	for _, names := range [][2]string{{"AWS_SHARED_CREDENTIALS_FILE", "credentials"}, {"AWS_CONFIG_FILE", "config"}} {
		file := env(names[0])
		if home := env("HOME", "USERPROFILE"); file == "" && home != "" {
			file = filepath.Join(home, ".aws", names[1])
		}
		if _, err := os.Stat(file); err != nil {
			continue
		}
		value, err := (&credentials.FileAWSCredentials{Filename: file, Profile: profile}).RetrieveWithCredContext(credentialContext(ctx, http.ProxyFromEnvironment))
		if err == nil && value.AccessKeyID != "" {
			return value, nil
		}
		if err != nil && !strings.HasPrefix(err.Error(), "section ") { // the parser's other errors quote the file
			return value, fmt.Errorf("the profile %q in %s is unreadable, incomplete or expired", profile, file)
		}
	}
	if env("AWS_PROFILE") != "" {
		return credentials.Value{}, fmt.Errorf("AWS_PROFILE names %q, but no profile of that name has an access key", profile)
	}
	return credentials.Value{}, errNotConfigured
}

func (c *credentialChain) webIdentity(ctx context.Context) (credentials.Value, error) {
	env := c.config.env
	provider := &credentials.IAM{Endpoint: env("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"), Region: env("AWS_REGION", "AWS_DEFAULT_REGION")}
	identity := &provider.EKSIdentity
	identity.TokenFile, identity.RoleARN, identity.RoleSessionName = env("AWS_WEB_IDENTITY_TOKEN_FILE"), env("AWS_ROLE_ARN"), env("AWS_ROLE_SESSION_NAME")
	if identity.TokenFile == "" {
		return credentials.Value{}, errNotConfigured
	}
	token, err := os.ReadFile(identity.TokenFile)
	if err != nil {
		return credentials.Value{}, err
	}
	value, err := provider.RetrieveWithCredContext(credentialContext(ctx, http.ProxyFromEnvironment))
	if err != nil {
		err = errors.New(sanitize(err.Error(), trim(string(token))))
	}
	return value, err
}

// container gets credentials from the ECS or EKS Pod Identity agent.
func (c *credentialChain) container(ctx context.Context) (credentials.Value, error) {
	env := c.config.env
	address, token := env("AWS_CONTAINER_CREDENTIALS_FULL_URI"), env("AWS_CONTAINER_AUTHORIZATION_TOKEN")
	if path := env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); path != "" {
		address = credentials.DefaultECSRoleEndpoint + path
	}
	if address == "" {
		return credentials.Value{}, errNotConfigured
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil || !isContainerEndpoint(req.URL) {
		return credentials.Value{}, errors.New("the endpoint's URI must use https, unless its host is a loopback or link-local address")
	}
	if file := env("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); file != "" {
		content, err := os.ReadFile(file)
		if err != nil {
			return credentials.Value{}, err
		}
		token = trim(string(content))
	}
	if token != "" {
		req.Header.Set("Authorization", token)
	}
	resp, err := credentialContext(ctx, nil).Client.Do(req)
	if err != nil {
		return credentials.Value{}, errors.Unwrap(err) // without the URI, whose path is a secret on ECS
	}
	defer resp.Body.Close()
	var body struct {
		AccessKeyID, SecretAccessKey, Token string
		Expiration                          time.Time
	}
	if resp.StatusCode != http.StatusOK || json.NewDecoder(resp.Body).Decode(&body) != nil {
		return credentials.Value{}, fmt.Errorf("it responded with HTTP %d and no credentials", resp.StatusCode)
	}
	return credentials.Value{AccessKeyID: body.AccessKeyID, SecretAccessKey: body.SecretAccessKey, SessionToken: body.Token, Expiration: body.Expiration}, nil
}

// isContainerEndpoint reports whether the pod's token can go to u without crossing a network in clear text.
func isContainerEndpoint(u *url.URL) bool {
	ip, _ := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Hostname() == "localhost" || ip.IsLoopback() || ip.IsLinkLocalUnicast() || ip == netip.MustParseAddr("fd00:ec2::23")
}

// node queries EC2's instance metadata service. Most machines have none, so a failure means "not configured".
func (c *credentialChain) node(ctx context.Context) (credentials.Value, error) {
	if strings.EqualFold(c.config.env("AWS_EC2_METADATA_DISABLED"), "true") {
		return credentials.Value{}, errNotConfigured
	}
	endpoint := c.config.env("AWS_EC2_METADATA_SERVICE_ENDPOINT")
	if endpoint == "" && strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return credentials.Value{}, errNotConfigured // Config.Getenv cannot override the process's setting for the default address
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	value, err := (&credentials.IAM{Endpoint: strings.TrimSuffix(endpoint, "/")}).RetrieveWithCredContext(credentialContext(ctx, nil))
	if err != nil {
		return value, errNotConfigured
	}
	return value, nil
}

// credentialContext returns a context whose client follows no redirects and limits response bodies.
func credentialContext(ctx context.Context, proxy func(*http.Request) (*url.URL, error)) *credentials.CredContext {
	return &credentials.CredContext{Context: ctx, Client: &http.Client{
		Transport:     boundedTransport{&http.Transport{Proxy: proxy, DisableKeepAlives: true}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

type boundedTransport struct{ base http.RoundTripper }

func (t boundedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.base.RoundTrip(req)
	if err == nil {
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(resp.Body, maxErrorBody), resp.Body}
	}
	return resp, err
}
