package awskms

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/storage/awsauth"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// classify returns the cause and class of an SDK error. The cause omits the request ID, so a repeated fault is logged once.
func classify(err error) (cause string, class error) {
	status := 0
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && response.Response != nil && response.Response.Response != nil {
		status = response.HTTPStatusCode()
	}

	api, isAPI := errors.AsType[smithy.APIError](err)
	netErr, isNet := errors.AsType[net.Error](err)
	_, malformed := errors.AsType[*smithy.DeserializationError](err)
	netTimeout := isNet && netErr.Timeout()
	hasErrorCode := isAPI && api.ErrorCode() != "" && api.ErrorCode() != "UnknownError"

	// An AWS error code takes precedence over the HTTP status, which is 0 if no response arrived.
	switch {
	case errors.Is(err, context.Canceled):
		return "the call was canceled", context.Canceled
	case errors.Is(err, context.DeadlineExceeded) || netTimeout:
		return "the request timed out", seal.ErrTimeout
	case errors.Is(err, awsauth.ErrTooLarge):
		return awsauth.ErrTooLarge.Error(), seal.ErrBadResponse
	case hasErrorCode:
		message, _, _ := strings.Cut(api.ErrorMessage(), "\n") // a signature error quotes the request in later lines
		return strings.TrimSuffix(api.ErrorCode()+": "+message, ": "), classifyCode(api.ErrorCode(), status)
	case status >= 500 || status == http.StatusTooManyRequests:
		return fmt.Sprintf("HTTP status %d", status), seal.ErrUnreachable
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return fmt.Sprintf("HTTP status %d", status), seal.ErrRefused
	case status != 0 || malformed || errors.Is(err, awsauth.ErrNoKeys):
		return "the response is not an AWS response", seal.ErrBadResponse
	}

	if request, ok := errors.AsType[*url.Error](err); ok {
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Op != "dial" { // without the local port
			return op.Err.Error(), seal.ErrUnreachable
		}
		return request.Err.Error(), seal.ErrUnreachable
	}
	return err.Error(), seal.ErrRefused
}

func classifyCode(code string, status int) error {
	switch code {
	case "NotFoundException", "DisabledException", "KMSInvalidStateException", "InvalidKeyUsageException":
		return seal.ErrNoKey
	case "InvalidCiphertextException", "IncorrectKeyException":
		return secret.ErrOpen
	case "ThrottlingException", "Throttling", "LimitExceededException", "IDPCommunicationError":
		return seal.ErrUnreachable
	}
	if status >= 500 {
		return seal.ErrUnreachable
	}
	return seal.ErrRefused
}

// kmsError adds the cause and the remedy to a failed KMS operation.
func (c *client) kmsError(operation string, err error) error {
	cause, class := classify(err)
	remedy := "Check the network, the region and the endpoint"
	switch class {
	case seal.ErrRefused:
		source := strings.Replace(c.auth.Source, awsauth.SourceVariables, "AWS_ACCESS_KEY_ID, which is also used for snapshot buckets", 1)
		remedy = fmt.Sprintf(
			"Check that the credentials (%s) are valid and allow kms:%s on the key, and that this machine's clock is right",
			source, operation)
	case seal.ErrNoKey:
		remedy = "Check kms_key_id and the region. Enable the key if it is disabled, and cancel its deletion if one is scheduled. " +
			"The key must be a symmetric encryption key"
	case secret.ErrOpen:
		remedy = "Check that the KMS key that encrypted this data is in this region and AWS account"
	}

	return fmt.Errorf("kms:%s in %s failed (%s). %s: %w", operation, c.auth.Region, c.redact(cause), remedy, class)
}

func (c *client) credentialsError(err error) error {
	cause, class := classify(err)
	if class == seal.ErrNoKey || class == secret.ErrOpen { // only KMS can tell that about the key
		class = seal.ErrRefused
	}

	if c.auth.Source == awsauth.SourceInstance && class != context.Canceled {
		ignored := ""
		if os.Getenv("AWS_ACCESS_KEY_ID") != "" && BucketOwnsVariables(os.Getenv, c.config.Endpoint) {
			ignored = "AWS_ACCESS_KEY_ID is ignored, " +
				"because AWS_ENDPOINT_URL or a similar variable points to a storage service outside AWS. "
		}
		return fmt.Errorf("no AWS credentials are configured, and the instance metadata service returned none (%s). "+
			"%sGive the pod an IAM role, or set access_key and secret_key: %w", c.redact(cause), ignored, seal.ErrRefused)
	}

	return fmt.Errorf("cannot get AWS credentials from %s (%s). "+
		"Fix that source of credentials; the seal does not fall back to another source: %w", c.auth.Source, c.redact(cause), class)
}

// redact removes the current credentials from untrusted text.
func (c *client) redact(text string) string { return sanitize(c.auth.Redact(text)) }

// secretLike matches tokens and keys in base64.
var secretLike = regexp.MustCompile(`eyJ[\w.-]+|[A-Za-z0-9+/=]{40,}`)

// sanitize returns one short line without anything that looks like a secret.
func sanitize(text string) string {
	text = secretLike.ReplaceAllString(text, "[redacted]")
	text = printable.Line(text)

	const limit = 400
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return text
}
