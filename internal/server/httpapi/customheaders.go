package httpapi

import (
	"maps"
	"net/http"
	"strconv"
)

// CustomHeaders are response headers that an operator chose. The key is a status such as "404", a class such as "4xx",
// or "default". For each header the most specific key wins, and replaces the server's own value.
// Only a Content-Security-Policy is merged with it.
type CustomHeaders map[string]http.Header

// Serve calls next, and adds the headers to its response.
func (c CustomHeaders) Serve(next http.Handler, w http.ResponseWriter, r *http.Request) {
	if len(c) == 0 {
		next.ServeHTTP(w, r)
		return
	}

	custom := &customWriter{ResponseWriter: w, headers: c}
	next.ServeHTTP(custom, r)
	custom.apply(http.StatusOK) // next may have written nothing
}

// A customWriter sets its headers just before the response starts, when the status is known.
type customWriter struct {
	http.ResponseWriter
	headers CustomHeaders
	applied bool
}

func (w *customWriter) apply(status int) {
	if w.applied {
		return
	}
	w.applied = true

	code := strconv.Itoa(status)
	custom := http.Header{}
	for _, key := range []string{"default", code[:1] + "xx", code} {
		maps.Copy(custom, w.headers[key])
	}

	if policies, ok := custom[cspHeader]; ok {
		custom[cspHeader] = mergeCSP(w.Header()[cspHeader], policies)
	}
	maps.Copy(w.Header(), custom)
}

func (w *customWriter) WriteHeader(status int) {
	w.apply(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *customWriter) Write(b []byte) (int, error) {
	w.apply(http.StatusOK)
	return w.ResponseWriter.Write(b)
}

// FlushError is for http.ResponseController. A flush also starts the response.
func (w *customWriter) FlushError() error {
	w.apply(http.StatusOK)
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap gives streams access to the connection and its deadlines.
func (w *customWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
