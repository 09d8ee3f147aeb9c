package httpapi

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/openapi"
)

func writeErrors(w http.ResponseWriter, code int, texts ...string) {
	if len(texts) == 0 || texts[0] == "" {
		texts = []string{}
	}
	markNoRetry(w, code)
	writeJSON(w, code, map[string]any{"errors": texts})
}

// noRetryHeader tells our own clients not to retry, because the request may have taken effect.
const noRetryHeader = "X-Strongroom-No-Retry"

// markNoRetry marks our own 500 and 502 responses, so that a client can tell them from a proxy's.
func markNoRetry(w http.ResponseWriter, status int) {
	if status == http.StatusInternalServerError || status == http.StatusBadGateway {
		w.Header().Set(noRetryHeader, "1")
	}
}

func writeJSON(w http.ResponseWriter, code int, v any) {
	b, err := json.Marshal(v)
	if err != nil { // v is always one of our own types
		http.Error(w, `{"errors":["internal error"]}`, http.StatusInternalServerError)
		return
	}
	writeBody(w, code, append(b, '\n'))
}

func writeBody(w http.ResponseWriter, code int, b []byte) {
	hd, values := w.Header(), []string{"application/json", strconv.Itoa(len(b))}
	hd["Content-Type"], hd["Content-Length"] = values[:1:1], values[1:]
	w.WriteHeader(code)
	w.Write(b) // an error means that the client disconnected
}

// appendEnvelope appends the response to b. It copies raw data, so a secret is not decoded and re-encoded.
func appendEnvelope(b []byte, id string, resp *gateway.Response) ([]byte, error) {
	data, err := rawJSON(resp.Data)
	if err != nil {
		return nil, err
	}
	warnings, err := rawJSON(nilIfEmpty(resp.Warnings))
	if err != nil {
		return nil, err
	}
	wrapInfo, err := rawJSON(wrapObject(resp.WrapInfo))
	if err != nil {
		return nil, err
	}
	auth, err := rawJSON(authObject(resp.Auth, resp.MFA))
	if err != nil {
		return nil, err
	}
	lent := resp.LeaseID
	if resp.WrapInfo != nil {
		lent = "" // only the client that unwraps gets the lease ID
	}
	leaseID := json.RawMessage(`""`)
	if lent != "" {
		if leaseID, err = rawJSON(lent); err != nil {
			return nil, err
		}
	}
	var lease engine.Lease
	if resp.Lease != nil {
		lease = *resp.Lease
	}
	b = slices.Grow(b, len(data)+len(warnings)+len(auth)+256)
	b = append(b, `{"request_id":"`...)
	b = append(b, id...)
	b = append(b, `","lease_id":`...)
	b = append(b, leaseID...)
	b = append(b, `,"renewable":`...)
	b = strconv.AppendBool(b, lease.Renewable)
	b = append(b, `,"lease_duration":`...)
	b = strconv.AppendInt(b, int64(lease.TTL/time.Second), 10)
	b = append(b, `,"data":`...)
	b = appendRaw(b, data)
	b = append(b, `,"wrap_info":`...)
	b = appendRaw(b, wrapInfo)
	b = append(b, `,"warnings":`...)
	b = appendRaw(b, warnings)
	b = append(b, `,"auth":`...)
	b = appendRaw(b, auth)
	b = append(b, `,"mount_type":`...)
	b = strconv.AppendQuote(b, resp.MountType)
	if resp.TopLevel && len(data) > 2 && data[0] == '{' {
		if b, err = appendTopLevel(b, resp.Data); err != nil {
			return nil, err
		}
	}
	return append(b, '}', '\n'), nil
}

// appendTopLevel repeats the data's fields next to "data".
func appendTopLevel(b []byte, data any) ([]byte, error) {
	fields, ok := data.(map[string]any)
	if !ok {
		return b, nil
	}
	fields = maps.Clone(fields)
	for _, taken := range []string{"request_id", "lease_id", "renewable", "lease_duration", "data", "wrap_info", "warnings", "auth", "mount_type"} {
		delete(fields, taken)
	}
	if len(fields) == 0 {
		return b, nil
	}
	top, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	b = append(b, ',')
	return append(b, top[1:len(top)-1]...), nil
}

func appendRaw(b []byte, v json.RawMessage) []byte {
	if v == nil {
		return append(b, "null"...)
	}
	return append(b, v...)
}

// rawJSON encodes v as JSON; nil stays nil.
func rawJSON(v any) (json.RawMessage, error) {
	switch v := v.(type) {
	case nil:
		return nil, nil
	case json.RawMessage:
		return v, nil
	}
	return json.Marshal(v)
}

func nilIfEmpty(s []string) any {
	if len(s) == 0 {
		return nil
	}
	return s
}

// authObject returns a response's "auth" field: the MFA requirement of a pending login, the token, or nil.
func authObject(a *call.Auth, needs *openapi.MFARequirement) any {
	switch {
	case needs != nil:
		return openapi.Auth{Policies: []string{}, TokenPolicies: []string{}, MFARequirement: needs}
	case a == nil:
		return nil
	}
	t := a.Token
	out := openapi.Auth{ClientToken: a.ClientToken, Accessor: t.Accessor, Policies: t.Policies, TokenPolicies: t.Policies,
		Metadata: t.Meta, LeaseDuration: int64(a.LeaseDuration / time.Second), Renewable: t.Renewable && t.Expires != 0,
		EntityID: a.EntityID, TokenType: t.Kind(), Orphan: t.Parent == "", NumUses: t.Uses}
	if len(t.Meta) == 0 {
		out.Metadata = nil
	}
	if len(a.IdentityPolicies) > 0 {
		all := slices.Concat(t.Policies, a.IdentityPolicies)
		slices.Sort(all)
		out.Policies, out.IdentityPolicies = slices.Compact(all), a.IdentityPolicies
	}
	return out
}
