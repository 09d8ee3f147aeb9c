package apiproxy

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// mainHeaders are in every key, in this order, so that keys on disk stay valid.
var mainHeaders = []string{"X-Vault-Token", "Authorization", "X-Vault-Namespace", "X-Vault-Wrap-Ttl"}

// neutralHeaders describe the client, the connection or a trace. The server's decision does not depend on them.
var neutralHeaders = []string{
	"Accept", "Accept-Encoding", "Accept-Language", "Cache-Control", "Connection", "Content-Length", "Content-Type", "Date", "Expect",
	"Keep-Alive", "Pragma", "Te", "User-Agent", "Via", "X-Real-Ip", "X-Vault-Request",

	"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", // the proxy replaces these

	"B3", "Baggage", "Elastic-Apm-Traceparent", "Newrelic", "Request-Id", "Sentry-Trace", "Traceparent", "Tracestate", "Uber-Trace-Id",
	"X-Amzn-Trace-Id", "X-Cloud-Trace-Context", "X-Correlation-Id", "X-Ot-Span-Context", "X-Request-Id",
}

var neutralHeaderPrefixes = []string{"X-B3-", "X-Datadog-", "X-Envoy-"}

func isNeutralHeader(name string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	return slices.Contains(neutralHeaders, name) || slices.ContainsFunc(neutralHeaderPrefixes, hasPrefix)
}

// cacheKey hashes the parts of a request that can affect the response. That includes unknown headers, which a plugin may use.
func cacheKey(r *http.Request, body []byte) string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if !isNeutralHeader(name) && !slices.Contains(mainHeaders, name) {
			fmt.Fprintf(sum, "%q%q", name, r.Header[name])
		}
	}

	fmt.Fprintf(sum, "%q%q", r.Method, r.URL.RequestURI())
	for _, name := range mainHeaders {
		fmt.Fprintf(sum, "%q", r.Header.Get(name))
	}
	sum.Write(body)
	return string(sum.Sum(nil))
}
