package s3test

import (
	"cmp"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// failure is an S3 error response.
type failure struct {
	XMLName xml.Name `xml:"Error"`
	Code    string
	Message string
	Region  string `xml:",omitempty"`
	status  int
}

func fail(status int, code, format string, args ...any) *failure {
	return &failure{status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

var authorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=([^/]+)/(\d{8}/([^/]*)/s3/aws4_request), ?SignedHeaders=([^,]+), ?Signature=([0-9a-f]{64})$`)

// authenticate checks Signature Version 4. It shares no code with the client.
func (s *Server) authenticate(r *http.Request) *failure {
	m := authorization.FindStringSubmatch(r.Header.Get("Authorization"))
	if m == nil {
		return fail(400, "InvalidArgument", "Authorization")
	}
	id, scope, region, signedHeaders, signature := m[1], m[2], m[3], m[4], m[5]

	s.mu.Lock()
	keyID, secretKey := s.AccessKeyID, s.SecretAccessKey
	s.mu.Unlock()

	signed, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	switch r2 := s.options.Region == ""; {
	case r2 && !slices.Contains([]string{"auto", "us-east-1", ""}, region):
		return fail(400, "InvalidRegionName", "The region name '%s' is not valid. Must be one of: wnam, enam, weur, eeur, apac, oc, auto", region)
	case !r2 && region != s.Region:
		f := fail(400, "AuthorizationHeaderMalformed", "the region '%s' is wrong; expecting '%s'", region, s.Region)
		f.Region = s.Region
		return f
	case id != keyID && r2:
		return fail(401, "Unauthorized", "Unauthorized")
	case id != keyID:
		return fail(403, "InvalidAccessKeyId", "The access key ID %s is unknown.", id)
	case err != nil || s.now().Sub(signed).Abs() > 15*time.Minute:
		return fail(403, "RequestTimeTooSkewed", "The request's time is too far from the server's.")
	case r.Header.Get("X-Amz-Security-Token") != s.options.SessionToken:
		return fail(400, "InvalidToken", "The token %s is invalid.", r.Header.Get("X-Amz-Security-Token"))
	}
	key := []byte("AWS4" + secretKey)
	toSign := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", r.Header.Get("X-Amz-Date"), scope, sha256.Sum256([]byte(canonicalRequest(r, signedHeaders))))
	for _, part := range append(strings.Split(scope, "/"), toSign) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	if hex.EncodeToString(key) != signature {
		return fail(403, "SignatureDoesNotMatch", "The signature does not match.")
	}
	return nil
}

func canonicalRequest(r *http.Request, signedHeaders string) string {
	var headers strings.Builder
	for name := range strings.SplitSeq(signedHeaders, ";") {
		value := strings.Join(r.Header.Values(name), ",")
		if name == "host" {
			value = r.Host
		}
		fmt.Fprintf(&headers, "%s:%s\n", name, strings.Join(strings.Fields(value), " "))
	}
	query := strings.ReplaceAll(r.URL.Query().Encode(), "+", "%20")
	return strings.Join([]string{r.Method, escapePath(r.URL.Path), query, headers.String(), signedHeaders, r.Header.Get("X-Amz-Content-Sha256")}, "\n")
}

func escapePath(path string) string {
	var escaped strings.Builder
	for _, c := range []byte(path) {
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~/", c) >= 0 {
			escaped.WriteByte(c)
		} else {
			fmt.Fprintf(&escaped, "%%%02X", c)
		}
	}
	return escaped.String()
}

// checkHeaders refuses what R2 or Backblaze does not implement, or did not until recently.
func (s *Server) checkHeaders(r *http.Request) *failure {
	refused := []string{"x-amz-checksum-", "x-amz-sdk-checksum-algorithm", "x-amz-trailer", "x-amz-tagging", "x-amz-object-lock-", "x-amz-grant-"}
	if s.options.Region == "" {
		refused = append(refused, "x-amz-server-side-encryption")
	}
	for name := range r.Header {
		if slices.ContainsFunc(refused, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(name), prefix) }) {
			return fail(501, "NotImplemented", "Header '%s' not implemented", strings.ToLower(name))
		}
	}
	if payload := r.Header.Get("X-Amz-Content-Sha256"); strings.HasPrefix(payload, "STREAMING-") {
		return fail(501, "NotImplemented", "%s not implemented", payload)
	}
	if r.ContentLength < 0 {
		return fail(411, "MissingContentLength", "Content-Length is required.")
	}
	return nil
}

// checkBody compares the body with the digests in the headers.
func checkBody(r *http.Request, body []byte) *failure {
	if want := cmp.Or(r.Header.Get("X-Amz-Content-Sha256"), "missing"); want != "UNSIGNED-PAYLOAD" && want != fmt.Sprintf("%x", sha256.Sum256(body)) {
		return fail(400, "XAmzContentSHA256Mismatch", "The body does not match its SHA-256.")
	}
	if want, sum := r.Header.Get("Content-Md5"), md5.Sum(body); want != "" && want != base64.StdEncoding.EncodeToString(sum[:]) {
		return fail(400, "BadDigest", "The body does not match its MD5.")
	}
	return nil
}

// checkParts enforces R2's rule: all parts but the last have one size of at least 5 MiB, and the last is no larger.
func checkParts(parts [][]byte) *failure {
	for i, part := range parts {
		last := i == len(parts)-1
		if !last && len(part) < 5<<20 {
			return fail(400, "EntityTooSmall", "A part is smaller than 5 MiB.")
		}
		if len(part) > len(parts[0]) || !last && len(part) != len(parts[0]) {
			return fail(400, "InvalidPart", "All non-trailing parts must have the same length.")
		}
	}
	return nil
}
