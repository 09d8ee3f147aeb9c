package token

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Since 1.10, Vault stores a short token but gives its client a long one: "hvs." and the base64url of a protobuf message
// around the short one (docs/format/token.md).
const (
	shortBody   = 24  // characters after the prefix
	maxLongBody = 512 // Vault's have about 100

	longPayloadField = 3
	longTokenField   = 1 // within the payload

	jwtPrefix = "eyJ" // how the base64url of a JSON object begins
)

// shortForm returns the token inside one of Vault's long tokens, and any other token unchanged.
//
// The long form has a signature, which Vault does not require and this function ignores. The secret is the short token:
// whoever can build a long token around it could just as well send it alone.
func shortForm(raw string) string {
	if strings.HasPrefix(raw, jwtPrefix) {
		return insideJWT(raw)
	}

	body, ok := strings.CutPrefix(raw, Prefix)
	if !ok || len(body) <= shortBody || len(body) > maxLongBody || strings.ContainsAny(body, ".\r\n") { // base64 would skip line breaks
		return raw
	}

	message, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil {
		return raw
	}
	defer clear(message)

	payload := bytesField(message, longPayloadField)
	if short := string(bytesField(payload, longTokenField)); strings.HasPrefix(short, Prefix) {
		return short
	}
	return raw
}

// insideJWT returns the token inside a wrapping token that Vault issued as a JWT, and any other token unchanged. The signature is
// ignored for the same reason.
func insideJWT(raw string) string {
	parts := strings.Split(raw, ".")
	if len(parts) != 3 || len(parts[1]) > 2*maxLongBody {
		return raw
	}

	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	defer clear(payload)
	if err != nil {
		return raw
	}

	var claims struct{ JTI, Type string }
	if err := json.Unmarshal(payload, &claims); err != nil {
		return raw
	}
	if claims.Type != "wrapping" || !strings.HasPrefix(claims.JTI, Prefix) {
		return raw
	}
	return shortForm(claims.JTI)
}

// bytesField returns the last value of a field, or nil if the message lacks it or is malformed.
func bytesField(message []byte, id int) (value []byte) {
	err := mountimport.EachField(message, func(f mountimport.Field) error {
		if f.ID == id {
			value = f.Bytes
		}
		return nil
	})
	if err != nil {
		return nil
	}
	return value
}
