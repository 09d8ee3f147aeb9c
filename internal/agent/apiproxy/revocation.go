package apiproxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
)

type revocationParams struct {
	Token    string `json:"token"`
	Accessor string `json:"accessor"`
	Lease    string `json:"lease_id"`
}

// parseRevocationParams reads JSON or a form. Like the server, it ignores a byte-order mark, and white space around values.
func parseRevocationParams(body []byte) revocationParams {
	body = bytes.TrimPrefix(body, []byte("\ufeff"))

	var p revocationParams
	if json.Valid(body) {
		_ = json.Unmarshal(body, &p)
	} else if form, err := url.ParseQuery(string(body)); err == nil {
		p = revocationParams{Token: form.Get("token"), Accessor: form.Get("accessor"), Lease: form.Get("lease_id")}
	}
	return revocationParams{Token: strings.TrimSpace(p.Token), Accessor: strings.TrimSpace(p.Accessor), Lease: strings.TrimSpace(p.Lease)}
}

func mayRevoke(r *http.Request) bool {
	isWrite := r.Method == http.MethodPut || r.Method == http.MethodPost
	return isWrite && strings.Contains(r.URL.Path, "revoke")
}

func (c *cache) forwardChunkedRevocation(w http.ResponseWriter, r *http.Request) {
	start, err := io.ReadAll(io.LimitReader(r.Body, maxBodySize))
	if err != nil {
		writeError(w, http.StatusBadRequest, "the request body is incomplete")
		return
	}
	r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(start), r.Body))

	recorded := &recorder{ResponseWriter: w, status: http.StatusOK}
	c.next.ServeHTTP(recorded, r)
	c.evictRevoked(r, start, recorded.status)
}

// evictRevoked evicts the tokens and leases that a request has revoked.
func (c *cache) evictRevoked(r *http.Request, body []byte, status int) {
	if !mayRevoke(r) {
		return
	}
	prefix, route := cutBeforeAuthOrSys(strings.TrimPrefix(r.URL.Path, "/v1/"))

	// Evict a lease even if its revocation failed: the server may still revoke it at any time.
	mayRevokeLater := status != http.StatusForbidden && strings.HasPrefix(route, "sys/")
	if status >= 300 && !mayRevokeLater {
		return
	}

	params := parseRevocationParams(body)
	_, afterRevoke, _ := strings.Cut(route, "revoke")
	_, inPath, _ := strings.Cut(afterRevoke, "/")
	byPrefix := strings.HasPrefix(route, "sys/leases/revoke-") || strings.HasPrefix(route, "sys/revoke-")

	var revoked func(*entry) bool
	var revokedToken string // if the request names it
	switch {
	case route == "auth/token/revoke-self":
		revokedToken = requestToken(r)
		revoked = clearRequest{Type: "token", Value: revokedToken}.matches
	case route == "auth/token/revoke-accessor":
		revoked = clearRequest{Type: "token_accessor", Value: params.Accessor}.matches
	case route == "auth/token/revoke", route == "auth/token/revoke-orphan":
		revokedToken = params.Token
		revoked = clearRequest{Type: "token", Value: revokedToken}.matches
	case byPrefix:
		revoked = func(e *entry) bool {
			if e.issuedToken != "" && status >= 300 { // evictIfInvalid notices if the token is revoked later
				return false
			}
			return e.hasLeaseUnder(inPath)
		}
	case strings.HasPrefix(route, "sys/leases/revoke"), strings.HasPrefix(route, "sys/revoke"):
		id := strings.Trim(cmp.Or(params.Lease, strings.TrimSpace(inPath)), "/")
		revoked = func(e *entry) bool { return id != "" && e.leaseID == id }
	default:
		c.evictCertificates(r)
		return
	}

	// The prefix may be a namespace, or part of a KV secret's path. A mount cannot share a namespace's path, so a secret matches no entry.
	namespace := joinNamespace(r.Header.Get("X-Vault-Namespace"), prefix)
	matches := func(e *entry) bool {
		if !revoked(e) {
			return false
		}
		if byPrefix && !e.isUnwrapped() { // a prefix does not reach child namespaces
			return e.fullNamespace() == namespace
		}
		return prefix == "" || strings.HasPrefix(e.fullNamespace(), namespace)
	}

	mayStayValid := func(e *entry) bool {
		if byPrefix {
			// The next renewal evicts a revoked lease. After a failed revocation, it could extend the lease instead.
			return e.isUnwrapped() && status < 300
		}
		isChild := revokedToken != "" && e.Token == revokedToken
		becomesOrphan := route == "auth/token/revoke-orphan" && e.accessor != ""
		outlivesCreator := e.isOrphan || becomesOrphan
		return isChild && outlivesCreator
	}
	c.forEachMatching(func(e *entry) bool { return matches(e) && mayStayValid(e) }, c.detach)
	c.evictMatching(func(e *entry) bool { return matches(e) && !mayStayValid(e) })
}

// evictCertificates evicts all of a PKI mount's certificates after r has revoked one. That is harmless, because none is renewed.
func (c *cache) evictCertificates(r *http.Request) {
	mount := joinNamespace(r.Header.Get("X-Vault-Namespace"), path.Dir(path.Clean(strings.TrimPrefix(r.URL.Path, "/v1/"))))
	c.evictMatching(func(e *entry) bool { return e.isCertificate && isUnder(joinNamespace(e.Namespace, e.Path), mount) })
}

// isUnwrapped reports whether the response was wrapped. If so, the namespace of its lease is unknown.
func (r cachedResponse) isUnwrapped() bool { return unwrapPath.MatchString(r.Path) }

// hasLeaseUnder reports whether the entry's lease ID starts with prefix. Only whole path segments match.
func (e *entry) hasLeaseUnder(prefix string) bool {
	id := e.leaseID
	if e.accessor != "" { // a service token's lease ID starts with its creation path
		_, id = cutBeforeAuthOrSys(e.Path)
	}
	return isUnder(id, prefix)
}

func isUnder(id, prefix string) bool {
	return id != "" && strings.HasPrefix(id+"/", strings.TrimSuffix(prefix, "/")+"/")
}

// fullNamespace returns the namespace of the entry's request, including any part that is in the URL path.
func (e *entry) fullNamespace() string {
	// A lease ID starts with the request's path within its namespace. Tokens and unwrapped leases come from auth/ or sys/.
	prefix, ok := strings.CutSuffix(path.Clean("/"+e.Path), "/"+path.Dir(e.leaseID))
	if !ok {
		prefix, _ = cutBeforeAuthOrSys(e.Path)
	}
	return joinNamespace(e.Namespace, prefix)
}

// cutBeforeAuthOrSys splits a path before its first auth or sys segment, which cannot be a namespace. Without one, prefix is empty.
func cutBeforeAuthOrSys(requestPath string) (prefix, route string) {
	segments := strings.Split(requestPath, "/")
	i := slices.IndexFunc(segments, func(s string) bool { return s == "auth" || s == "sys" })
	if i < 0 {
		return "", requestPath
	}
	return path.Join(segments[:i]...), strings.Join(segments[i:], "/")
}

// joinNamespace joins the namespaces from a request's header and URL path. The result ends in a slash.
func joinNamespace(header, inPath string) string {
	if strings.Trim(header, "/") == "root" {
		header = ""
	}
	return strings.Trim(path.Join(header, inPath), "/") + "/"
}
