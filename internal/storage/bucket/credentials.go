package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/strongroom/strongroom/internal/storage/awsauth"
)

// credentialChain gives the S3 library the credentials that awsauth finds. The library's own chain would fall back to anonymous requests.
type credentialChain struct {
	config Config
	last   atomic.Pointer[foundCredentials]
}

type foundCredentials struct {
	value   credentials.Value
	source  string
	refresh time.Time
}

func (c *credentialChain) IsExpired() bool {
	last := c.last.Load()
	return last == nil || time.Now().After(last.refresh)
}

func (c *credentialChain) Retrieve() (credentials.Value, error) {
	return c.RetrieveWithCredContext(nil)
}

// RetrieveWithCredContext ignores the library's HTTP client, which trusts the bucket's CA and expects S3 responses.
func (c *credentialChain) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	reader, err := awsauth.New(ctx, awsauth.Config{
		Getenv:  c.getenv,
		Timeout: timeout,
		Bucket:  true,
		Profile: c.getenv("AWS_PROFILE"),
		Region:  cmp.Or(c.config.env("AWS_REGION", "AWS_DEFAULT_REGION"), "aws-global"),
		Key: aws.Credentials{
			AccessKeyID:     c.config.AccessKeyID,
			SecretAccessKey: c.config.SecretAccessKey,
			SessionToken:    c.config.SessionToken,
		},
	})
	if err != nil {
		return credentials.Value{}, &causeError{ErrCredentials, c.sanitize(err.Error())}
	}

	found, err := reader.Retrieve(ctx)
	isInvalid := func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII }
	if err == nil && strings.ContainsFunc(found.AccessKeyID+found.SessionToken, isInvalid) {
		err = errors.New("the access key ID or session token contains a space or an invalid character; copy it again")
	}
	if err != nil {
		if reader.Source == awsauth.SourceInstance { // most machines have no metadata service
			return credentials.Value{}, &causeError{ErrCredentials,
				"no credentials found; configure an access key, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
					"or give the pod an IAM role"}
		}
		cause := c.sanitize(reader.Redact(credentialsCause(err)))
		return credentials.Value{}, &causeError{ErrCredentials, fmt.Sprintf("cannot use the credentials from %s: %s", reader.Source, cause)}
	}

	lifetime := time.Minute // files may be rotated
	if !found.Expires.IsZero() {
		lifetime = time.Until(found.Expires) / 2
	}
	value := credentials.Value{
		AccessKeyID:     found.AccessKeyID,
		SecretAccessKey: found.SecretAccessKey,
		SessionToken:    found.SessionToken,
		SignerType:      credentials.SignatureV4,
	}
	c.last.Store(&foundCredentials{value, reader.Source, time.Now().Add(lifetime)})
	return value, nil
}

// getenv hides the variables that do not apply to a bucket's credentials. AWS_CA_BUNDLE is the bucket's CA, not that of STS.
func (c *credentialChain) getenv(name string) string {
	switch name {
	case "AWS_CA_BUNDLE", "AWS_DEFAULT_PROFILE", "AWS_USE_FIPS_ENDPOINT", "AWS_USE_DUALSTACK_ENDPOINT":
		return ""
	}
	return c.config.env(name)
}

type statusError interface {
	error
	HTTPStatusCode() int
}

// credentialsCause shortens an error of the AWS SDK. It omits the URL, whose path is a secret on ECS.
func credentialsCause(err error) string {
	if request, ok := errors.AsType[*url.Error](err); ok {
		return request.Err.Error()
	}
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() != "" {
		return api.ErrorCode() + ": " + api.ErrorMessage()
	}
	if response, ok := errors.AsType[statusError](err); ok && response.HTTPStatusCode() != 0 {
		return fmt.Sprintf("it responded with HTTP %d and no credentials", response.HTTPStatusCode())
	}
	return err.Error()
}

func (c *credentialChain) source() string {
	if last := c.last.Load(); last != nil {
		return last.source
	}
	return "the configuration"
}

// sanitize redacts the current credentials from untrusted text, and shortens it.
func (c *credentialChain) sanitize(text string) string {
	var v credentials.Value
	if last := c.last.Load(); last != nil {
		v = last.value
	}
	return sanitize(text, v.SessionToken, v.SecretAccessKey, v.AccessKeyID)
}
