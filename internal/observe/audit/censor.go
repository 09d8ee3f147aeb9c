package audit

import (
	"bytes"
	"encoding/json"
	"strings"
)

// redacted replaces a value in a search result. It is no hash, because the record may come from another node's device.
const redacted = "redacted"

func redactTokens(record []byte) []byte {
	return replaceTokens(record, func(dst []byte, _ string) []byte { return append(dst, redacted...) })
}

// censor removes the plaintext that an earlier release may have recorded, but this one hashes.
func censor(line []byte) ([]byte, error) {
	line = redactTokens(line)

	var record map[string]any
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.UseNumber()
	if err := decoder.Decode(&record); err != nil {
		return nil, err
	}

	request, response := member(record, "request"), member(record, "response")
	path, _ := request["path"].(string)
	mayBeOutsider := member(request, "namespace")["path"] != nil && request["caller_origin"] == nil
	isSecret := func(field string) bool {
		describesRawBody := field == "http_content_type" || field == "http_status_code"
		if describesRawBody {
			return false
		}
		return mayBeOutsider || alwaysHashed(path, field)
	}

	inRequest := redactData(request, isSecret)
	inResponse := redactData(response, isSecret)
	if !inRequest && !inResponse {
		return line, nil
	}

	if inRequest { // messages may quote the request
		if record["error"] != nil {
			record["error"] = redacted
		}
		delete(response, "warnings")
	}
	return json.Marshal(record)
}

// member returns the object in a member of o, or nil.
func member(o map[string]any, name string) map[string]any {
	child, _ := o[name].(map[string]any)
	return child
}

// redactData replaces the plaintext in o's data whose innermost field is secret. It reports whether there was any.
func redactData(o map[string]any, isSecret func(field string) bool) (found bool) {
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
			text, _ := v.(string)
			if isSecret(field) && !strings.HasPrefix(text, hashPrefix) {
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
