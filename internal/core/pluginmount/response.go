package pluginmount

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

func responseFields(resp *pluginwire.Response) (data map[string]json.RawMessage) {
	if resp != nil {
		_ = json.Unmarshal([]byte(resp.Data), &data) // anything but an object means no data
	}
	return data
}

// replyFailure returns the HTTP status and message of a reply's error. The status is 0 if there is no error.
func replyFailure(reply *pluginwire.RequestReply) (status int, message string) {
	status, message = responseFailure(reply.Response)

	e := reply.Err
	if e == nil {
		return status, message
	}

	status = http.StatusInternalServerError
	if reply.Response != nil {
		status = http.StatusBadRequest
	}
	switch e.Type {
	case pluginwire.ErrorUser, pluginwire.ErrorBadRequest, pluginwire.ErrorInvalidRequest:
		status = http.StatusBadRequest
	case pluginwire.ErrorUnsupportedOperation:
		status = http.StatusMethodNotAllowed
	case pluginwire.ErrorUnsupportedPath:
		status = http.StatusNotFound
	case pluginwire.ErrorPermissionDenied:
		status = http.StatusForbidden
	case pluginwire.ErrorWithStatus:
		if e.Status >= 400 && e.Status < 600 {
			status = int(e.Status)
		}
	default: // the SDK's other errors have no type on the wire
		switch e.Text {
		case "invalid credentials":
			status = http.StatusBadRequest
		case "upstream rate limited":
			status = http.StatusBadGateway
		}
	}
	return status, cmp.Or(message, e.Text)
}

// responseFailure is replyFailure for an error in the response's data: a field "error", alone or with details in "data".
func responseFailure(resp *pluginwire.Response) (status int, message string) {
	data := responseFields(resp)
	raw := data["error"]
	hasError := raw != nil && string(raw) != "null"
	hasDetails := len(data) == 2 && data["data"] != nil
	hasOtherFields := len(data) > 1 && !hasDetails
	if !hasError || hasOtherFields {
		return 0, ""
	}

	if err := json.Unmarshal(raw, &message); err != nil {
		message = string(raw)
	}
	return http.StatusBadRequest, message
}

func errorKind(status int) (engine.Kind, bool) {
	kind, ok := map[int]engine.Kind{
		http.StatusBadRequest:          engine.Invalid,
		http.StatusForbidden:           engine.Denied,
		http.StatusNotFound:            engine.NotFound,
		http.StatusMethodNotAllowed:    engine.Unsupported,
		http.StatusPreconditionFailed:  engine.Precondition,
		http.StatusTooManyRequests:     engine.TooMany,
		http.StatusInternalServerError: engine.Internal,
		http.StatusBadGateway:          engine.Upstream,
		http.StatusServiceUnavailable:  engine.Unavailable,
	}[status]
	return kind, ok
}

func replyError(reply *pluginwire.RequestReply) error {
	status, message := replyFailure(reply)
	if status == 0 {
		return nil
	}
	kind, _ := errorKind(status)
	return &engine.Error{Kind: kind, Text: cmp.Or(message, "the plugin returned an error without a message")}
}

func clientResponse(req *engine.Request, path string, reply *pluginwire.RequestReply) (*engine.Response, error) {
	resp := reply.Response
	header := allowedHeaders(req.Mount, resp)
	if status, message := replyFailure(reply); status != 0 {
		if _, ok := errorKind(status); ok && len(header) == 0 {
			return nil, replyError(reply)
		}

		// An engine.Error cannot carry this status or these headers, such as Kerberos's 401 with WWW-Authenticate.
		body, err := json.Marshal(map[string][]string{"errors": {message}})
		raw := &engine.Raw{Status: status, ContentType: "application/json", Header: header, Body: body, Err: replyError(reply)}
		return &engine.Response{Raw: raw}, err
	}

	data := responseFields(resp)
	if isMissing(req.Operation, resp, data) {
		return nil, engine.ErrNotFound
	}
	if resp == nil {
		return nil, nil
	}

	out := &engine.Response{Warnings: resp.Warnings, Header: header}
	if data != nil {
		out.Data = json.RawMessage(resp.Data)
	}
	if resp.WrapTTL != nil {
		out.WrapTTL = time.Duration(max(resp.WrapTTL.Value, 0))
	}

	var err error
	if resp.Secret != nil {
		out.Lease, err = newLease(path, resp)
		if err != nil {
			return nil, err
		}
	}
	if resp.Auth != nil {
		out.Grant, err = newGrant(path, resp.Auth)
		if err != nil {
			return &engine.Response{Lease: out.Lease}, err // the gateway revokes the secret
		}
	}

	out.Raw = rawResponse(resp, data, header)
	if out.Raw != nil {
		out.Data, out.Header = nil, nil
	}
	return out, nil
}

// isMissing reports whether a read or list found nothing.
func isMissing(op engine.Operation, resp *pluginwire.Response, data map[string]json.RawMessage) bool {
	switch {
	case resp == nil:
		return op.Reads()
	case op != engine.List || resp.Secret != nil:
		return false
	}

	isEmpty := len(data) == 0 && len(resp.Warnings) == 0
	return isEmpty || string(data["keys"]) == "[]"
}

// allowedHeaders returns the plugin's headers that are in the mount's allowed_response_headers.
func allowedHeaders(m engine.Mount, resp *pluginwire.Response) http.Header {
	header := http.Header{}
	if resp == nil {
		return header
	}

	for name, h := range resp.Headers {
		if h != nil && slices.ContainsFunc(m.ResponseHeaders, func(allowed string) bool { return strings.EqualFold(allowed, name) }) {
			header[http.CanonicalHeaderKey(name)] = h.Values
		}
	}
	return header
}

// rawResponse returns the redirect or the complete HTTP response that a plugin asks for, or nil.
func rawResponse(resp *pluginwire.Response, data map[string]json.RawMessage, header http.Header) *engine.Raw {
	if resp.Redirect != "" {
		header.Set("Location", resp.Redirect)
		return &engine.Raw{Status: http.StatusTemporaryRedirect, ContentType: "text/plain", Header: header}
	}

	var status int
	if err := json.Unmarshal(data["http_status_code"], &status); err != nil || status < 200 || status > 599 {
		return nil
	}

	stringField := func(name string) (value string) {
		_ = json.Unmarshal(data[name], &value) // all of them are optional
		return value
	}
	headerNames := map[string]string{
		"http_raw_cache_control": "Cache-Control",
		"http_raw_pragma":        "Pragma",
		"http_www_authenticate":  "Www-Authenticate",
	}
	for from, to := range headerNames {
		if value := stringField(from); value != "" {
			header.Set(to, value)
		}
	}

	// JSON does not distinguish a plugin's bytes from its strings, so a body that is valid base64 is treated as bytes.
	body, err := base64.StdEncoding.DecodeString(stringField("http_raw_body"))
	if err != nil || string(data["http_raw_body_already_json_decoded"]) == "true" {
		body = []byte(stringField("http_raw_body"))
	}

	return &engine.Raw{
		Status:      status,
		ContentType: cmp.Or(stringField("http_content_type"), "application/octet-stream"),
		Header:      header,
		Body:        body,
	}
}
