package audit

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
)

// redacted replaces a value in a search result. It is not a hash, because the record may come from another node's device.
const redacted = "redacted"

func redactTokens(record []byte) []byte {
	return replaceTokens(record, func(dst []byte, _ string) []byte { return append(dst, redacted...) })
}

var anyHash = regexp.MustCompile(hashPrefix + `[0-9a-f]{64}`)

// censor removes the plaintext that an earlier release may have recorded, but this one hashes.
// For a tenant, it also removes what could reveal an outsider's values.
func censor(line []byte, forTenant bool) ([]byte, error) {
	line = redactTokens(line)

	var record map[string]any
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.UseNumber()
	if err := decoder.Decode(&record); err != nil {
		return nil, err
	}

	request, response := childObject(record, "request"), childObject(record, "response")
	path, _ := request["path"].(string)
	// A namespace's record without caller_origin may be an outsider's. The root namespace never has that field.
	originUnknown := childObject(request, "namespace")["path"] != nil && request["caller_origin"] == nil

	isSecret := func(field string, isText bool) bool {
		switch {
		case field == "http_content_type" || field == "http_status_code":
			return false
		case alwaysHashed(path, field):
			return true
		case !isText && !forTenant: // most plaintext numbers are the server's own
			return false
		}
		return originUnknown
	}
	requestRedacted := redactData(request, isSecret)
	responseRedacted := redactData(response, isSecret)

	tenantMaySee := request["caller_origin"] == "inside" && !isPrivate(path)
	hideHashes := forTenant && !tenantMaySee
	if !requestRedacted && !responseRedacted && !hideHashes {
		return line, nil
	}

	// Messages may quote the request, or what a role's template has read from the caller's entity.
	mayQuoteEntity := hideHashes && childObject(record, "auth")["entity_id"] != nil
	if requestRedacted || mayQuoteEntity {
		if record["error"] != nil {
			record["error"] = redacted
		}
		delete(response, "warnings")
	}

	line, err := json.Marshal(record)
	if err != nil {
		return line, err
	}
	if !hideHashes {
		return line, nil
	}
	return anyHash.ReplaceAllLiteral(line, []byte(redacted)), nil // a tenant's own requests show it the hashes of its guesses
}

// childObject returns the object in a member of o, or nil.
func childObject(o map[string]any, name string) map[string]any {
	child, _ := o[name].(map[string]any)
	return child
}

// redactData replaces the plaintext in o's data whose innermost field is secret. It reports whether there was any.
func redactData(o map[string]any, isSecret func(field string, isText bool) bool) (found bool) {
	var redact func(field string, value any) any
	redact = func(field string, value any) any {
		switch v := value.(type) {
		case map[string]any:
			for name, item := range v {
				v[name] = redact(name, item)
			}
		case []any:
			for i, item := range v {
				v[i] = redact(field, item)
			}
		case string, json.Number:
			text, isText := v.(string)
			if isSecret(field, isText) && !strings.HasPrefix(text, hashPrefix) {
				found = true
				return redacted
			}
		}
		return value
	}

	if value, ok := o["data"]; ok {
		o["data"] = redact("", value)
	}
	return found
}
