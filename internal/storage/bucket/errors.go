package bucket

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/strongroom/strongroom/internal/base/printable"
)

// The causes of a failed request, for [errors.Is].
var (
	ErrCredentials = errors.New("credentials are missing or invalid")
	ErrPermission  = errors.New("permission denied")
	ErrNoBucket    = errors.New("bucket does not exist")
	ErrNotFound    = errors.New("object does not exist")
	ErrRegion      = errors.New("wrong region")
	ErrClock       = errors.New("clock is wrong")
	ErrCertificate = errors.New("certificate is not trusted")
	ErrEndpoint    = errors.New("endpoint is not an S3 API")
	ErrUnavailable = errors.New("server is unreachable or failing")    // temporary; a write may have taken effect
	ErrUsageCap    = errors.New("request or bandwidth cap is reached") // says nothing about permissions or space
	ErrRefused     = errors.New("request refused")                     // any other cause
	ErrFull        = fmt.Errorf("%w for lack of space", ErrRefused)
)

// causeError is one of the Err values with a message for the user.
type causeError struct {
	cause   error
	message string
}

func (e *causeError) Error() string { return e.message }
func (e *causeError) Unwrap() error { return e.cause }

func notS3(host string, status int) *causeError {
	return &causeError{ErrEndpoint, fmt.Sprintf("%s responded with HTTP %d, but not as an S3 server; "+
		"set the endpoint to the address of the S3 API, not of a console or public URL", host, status)}
}

// explain replaces a library error. It does not wrap it, because the text comes from an untrusted server.
func (b *Bucket) explain(ctx context.Context, verb, key string, err error) error {
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	} else if known, ok := errors.AsType[*causeError](err); ok {
		err = known
	} else if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		err = b.explainResponse(verb, response)
	} else {
		err = b.explainNetwork(err)
	}
	return fmt.Errorf("%s %s: %w", verb, b.URL(key), err)
}

func (b *Bucket) explainResponse(verb string, r minio.ErrorResponse) *causeError {
	hasCode := func(codes ...string) bool { return slices.Contains(codes, r.Code) }
	mentions := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(r.Message), word) })
	}

	detail := fmt.Sprintf("HTTP %d", r.StatusCode)
	if !hasCode(codeNotS3) {
		detail = b.credentials.sanitize(strings.TrimSuffix(r.Code+": "+r.Message, ": "))
	}
	fail := func(cause error, format string, args ...any) *causeError {
		return &causeError{cause, fmt.Sprintf(format, args...) + " (" + detail + ")"}
	}
	skew := time.Duration(b.transport.skew.Load()).Round(time.Second)

	// Backblaze reports every cap as AccessDenied, so only the message tells them apart.
	isStorageCap := verb == "write" && mentions("storage cap exceeded")
	isStorageQuota := verb == "write" && mentions("quota") && !mentions("bandwidth", "transaction", "request quota")

	isServerFailure := r.StatusCode >= 500 && r.StatusCode != http.StatusNotImplemented && r.StatusCode != http.StatusInsufficientStorage

	// The first match applies. Providers use HTTP 403 for many causes, so that status comes after the codes and messages.
	switch {
	case isServerFailure, r.StatusCode == http.StatusTooManyRequests, r.StatusCode == http.StatusRequestTimeout,
		hasCode("RequestTimeout", "InternalError", "SlowDown", "BadDigest"):
		return fail(ErrUnavailable, "the server at %s is failing or overloaded; try again later", b.endpoint.Host)
	case hasCode("PermanentRedirect", "TemporaryRedirect", "InvalidRegion", "InvalidRegionName", "IllegalLocationConstraintException"),
		hasCode("AuthorizationHeaderMalformed") && mentions("region", "scope"),
		r.StatusCode == http.StatusMovedPermanently && r.Region != "":
		if r.Region != "" && r.Region != b.config.Region {
			return fail(ErrRegion, "the region %q is wrong; set it to %q", b.config.Region, b.credentials.sanitize(r.Region))
		}
		return fail(ErrRegion, "the region %q is wrong; set it to the bucket's region (for Cloudflare R2, use \"auto\")", b.config.Region)
	case hasCode(codeNotS3):
		return notS3(b.endpoint.Host, r.StatusCode)
	case hasCode("RequestTimeTooSkewed", "ExpiredRequest"), skew.Abs() > 15*time.Minute && mentions("date", "time", "expired"):
		return fail(ErrClock, "this machine's clock differs from the object store's clock by %v; synchronize the clocks", skew.Abs())
	case hasCode("SignatureDoesNotMatch"), mentions("invalid signature"):
		return fail(ErrCredentials, "the secret access key from %s does not match the access key ID; copy both again",
			b.credentials.source())
	case hasCode("ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired"):
		return fail(ErrCredentials, "the session token from %s is invalid or has expired; renew it", b.credentials.source())
	case hasCode("InvalidAccessKeyId", "Unauthorized"), r.StatusCode == http.StatusUnauthorized,
		!hasCode("NoSuchKey") && mentions("no such key", "access key"):
		return fail(ErrCredentials, "%s does not accept the access key that came from %s; check the key and the endpoint",
			b.endpoint.Host, b.credentials.source())
	case hasCode("NoSuchBucket"):
		return fail(ErrNoBucket, "the bucket %q does not exist at %s; check its name, or create it", b.config.Bucket, b.endpoint.Host)
	case hasCode("NoSuchUpload"):
		return fail(ErrNotFound, "the object store no longer has the multipart upload; try again")
	case hasCode("NoSuchKey", "NoSuchVersion"):
		return fail(ErrNotFound, "the object does not exist")
	case hasCode("ObjectLockedByBucketPolicy", "ObjectLocked"):
		return fail(ErrPermission, "Object Lock or a bucket lock rule protects the object")
	case isStorageCap:
		return fail(ErrFull, "the account's storage is full; raise its cap at the provider, or remove old file versions")
	case r.StatusCode == http.StatusInsufficientStorage, isStorageQuota:
		return fail(ErrFull, "the bucket is full; free up space")
	case mentions("cap exceeded", "quota"):
		return fail(ErrUsageCap, "the account has reached a usage cap; raise the cap at the provider, or wait until it resets")
	case r.StatusCode == http.StatusForbidden:
		return fail(ErrPermission, "the access key has no permission to %s objects here; check the key's permissions and the bucket's name",
			strings.Fields(verb)[0])
	case b.encryption != nil && verb == "write" && (hasCode("NotImplemented") || mentions("encryption", "kms")):
		return fail(ErrRefused, "the object store refused server-side encryption; check the KMS key, or turn off server-side encryption")
	}
	return fail(ErrRefused, "the object store refused the request")
}

func (b *Bucket) explainNetwork(err error) *causeError {
	if wrapper, ok := errors.AsType[*url.Error](err); ok {
		err = wrapper.Err
	}
	host := b.endpoint.Host
	detail := b.credentials.sanitize(err.Error())

	if failure, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		remedy := "configure the issuing CA's certificate"
		if _, ok := errors.AsType[x509.HostnameError](failure.Err); ok {
			remedy = "use a host name that the certificate is valid for"
		} else if invalid, ok := errors.AsType[x509.CertificateInvalidError](failure.Err); ok && invalid.Reason == x509.Expired {
			remedy = "renew the certificate, or check this machine's clock"
		}
		return &causeError{ErrCertificate, fmt.Sprintf("the TLS certificate of %s is not trusted; %s (%s)", host, remedy, detail)}
	}

	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok || errors.Is(err, http.ErrSchemeMismatch) {
		return &causeError{ErrEndpoint, fmt.Sprintf("%s does not use TLS; check the port, or use http:// in the endpoint", host)}
	}
	if strings.HasSuffix(detail, "tls: handshake failure") {
		return &causeError{ErrEndpoint,
			fmt.Sprintf("%s refused the TLS handshake; check the host name, including the account ID if you use R2", host)}
	}
	if strings.Contains(detail, "malformed HTTP") {
		return &causeError{ErrEndpoint, fmt.Sprintf("%s does not speak HTTP; check the endpoint's scheme and port", host)}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && (op.Op == "dial" || op.Op == "proxyconnect") {
		return &causeError{ErrUnavailable, fmt.Sprintf("cannot connect to %s; "+
			"check the endpoint's address, and make sure that firewalls and network policies allow the connection (%s)", host, detail)}
	}

	if strings.HasPrefix(detail, "Connection closed by foreign host") {
		detail = "closed by the server"
	}
	remedy := "check the network and try again"
	if b.endpoint.Scheme == "http" { // some TLS servers just reset a plain connection
		remedy = "check the network, and check whether the server requires TLS"
	}
	return &causeError{ErrUnavailable, fmt.Sprintf("the connection to %s failed; %s (%s)", host, remedy, detail)}
}

// sanitize returns untrusted text as one short line, with the secrets redacted.
func sanitize(text string, secrets ...string) string {
	for _, secret := range secrets {
		if len(secret) >= 4 { // a shorter one would garble every word
			text = strings.NewReplacer(secret, "[redacted]", url.QueryEscape(secret), "[redacted]").Replace(text)
		}
	}

	text = printable.Line(text)
	if len(text) > 200 {
		text = strings.ToValidUTF8(text[:200], "") + "..."
	}
	return text
}
