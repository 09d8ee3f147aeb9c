package pluginmount

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

// newRequest returns a request without data. Plugins expect a connection in every request.
func newRequest(m engine.Mount, operation, path string) *pluginwire.Request {
	return &pluginwire.Request{
		ID:            uuid.NewV4().String(),
		Operation:     operation,
		Path:          validUTF8(path),
		Data:          "{}",
		MountPoint:    m.Path,
		MountType:     m.Type,
		MountAccessor: m.Accessor,
		Connection:    &pluginwire.Connection{},
	}
}

// validUTF8 makes s valid UTF-8, as the protocol requires. JSON decoding would replace the same bytes.
func validUTF8(s string) string { return strings.ToValidUTF8(s, "\ufffd") }

func origin(req *engine.Request) engine.Origin {
	o, _ := req.Server.(engine.Origin)
	return o
}

func clientRequest(req *engine.Request) (*pluginwire.Request, error) {
	// A plugin may drop a trailing slash or replace invalid bytes, and so reach a path that the ACL check did not see.
	switch {
	case !utf8.ValidString(req.Path):
		return nil, engine.Invalidf("the path is not valid UTF-8")
	case !req.Operation.Reads() && req.Operation != engine.Delete && strings.HasSuffix(req.Path, "/"):
		return nil, engine.Invalidf("cannot write to a path ending in '/': remove the slash")
	}

	o := origin(req)
	out := newRequest(req.Mount, string(req.Operation), pluginPath(req.Operation, req.Path))
	data, err := requestData(req.Body, o.Query)
	if err != nil {
		return nil, err
	}

	out.Data = data
	out.DisplayName = validUTF8(req.Caller.DisplayName)
	out.EntityID = req.Caller.EntityID
	out.Connection = connection(req)
	if o.RequestID != "" {
		out.ID = o.RequestID
	}
	if o.WrapTTL > 0 {
		out.WrapTTL = &pluginwire.Number{Value: int64(o.WrapTTL)}
	}

	out.Headers = map[string]*pluginwire.Header{}
	for name, values := range req.Header {
		header := &pluginwire.Header{}
		for _, v := range values {
			header.Values = append(header.Values, validUTF8(v))
		}
		out.Headers[name] = header
	}
	return out, nil
}

// requestData merges body and query as the ACL's parameter check does: the last duplicate wins, and the query overrides the body.
func requestData(body []byte, query map[string][]string) (string, error) {
	var members map[string]json.RawMessage
	if strings.TrimSpace(string(body)) != "" {
		if err := json.Unmarshal(body, &members); err != nil {
			return "", engine.Invalidf("failed to parse JSON input: the body must be an object")
		}
	}

	data := map[string]any{}
	for name, value := range members {
		data[name] = value
	}
	for name, values := range query {
		switch {
		case name == "list" || name == "help": // these select the operation
		case len(values) == 1:
			data[name] = values[0]
		default:
			data[name] = values
		}
	}

	encoded, err := json.Marshal(data)
	return validUTF8(string(encoded)), err
}

func connection(req *engine.Request) *pluginwire.Connection {
	c := &pluginwire.Connection{}
	if req.Remote.IsValid() {
		c.RemoteAddress = req.Remote.Addr().Unmap().String()
		c.RemotePort = int32(req.Remote.Port())
	}
	if len(req.Peer) > 0 {
		c.TLS = &pluginwire.TLS{HandshakeComplete: true, Peer: &pluginwire.Chain{}}
		for _, cert := range req.Peer {
			c.TLS.Peer.Certificates = append(c.TLS.Peer.Certificates, &pluginwire.Certificate{DER: cert.Raw})
		}
	}
	return c
}

func leaseTimes(o engine.Origin, ttl, maxTTL time.Duration) *pluginwire.Lease {
	return &pluginwire.Lease{
		TTL:       int64(ttl),
		MaxTTL:    int64(maxTTL),
		Renewable: true,
		Increment: int64(o.Increment),
		Issued:    &pluginwire.Timestamp{Seconds: o.Issued.Unix(), Nanos: int32(o.Issued.Nanosecond())},
	}
}

// jsonObjectOrNil returns encoded if it is a JSON object, or nil.
func jsonObjectOrNil(encoded string) json.RawMessage {
	if !strings.HasPrefix(encoded, "{") || !json.Valid([]byte(encoded)) {
		return nil
	}
	return json.RawMessage(encoded)
}

// orEmpty returns "{}" for an empty or null object, because the SDK cannot decode "".
func orEmpty(object json.RawMessage) string {
	if len(object) == 0 || string(object) == "null" {
		return "{}"
	}
	return validUTF8(string(object))
}
