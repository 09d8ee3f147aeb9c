package httplog

import (
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// LogPanic logs a recovered panic and its stack. Call it from the deferred function that recovered. It omits function arguments and any
// value passed to panic, because both could contain a secret.
func LogPanic(logger hclog.Logger, value any, args ...any) {
	cause := fmt.Sprintf("a value of type %T", value)
	if err, ok := value.(runtime.Error); ok {
		cause = err.Error()
	}

	var stack strings.Builder
	calls := make([]uintptr, 40)
	depth := runtime.Callers(3, calls) // skips Callers, LogPanic and the deferred function
	frames := runtime.CallersFrames(calls[:depth])
	for {
		frame, more := frames.Next()
		fmt.Fprintf(&stack, "%s (%s:%d)\n", frame.Function, frame.File, frame.Line)
		if !more {
			break
		}
	}

	logger.Error("a request handler panicked; please report this bug", append(args, "panic", cause, "stack", stack.String())...)
}

// Recover, when deferred in a handler, logs a panic and responds with status 500. If the response has started, it aborts the connection
// instead, so that a partial response does not look complete.
func Recover(logger hclog.Logger, w http.ResponseWriter) {
	value := recover()
	if value == nil {
		return
	}

	if value == http.ErrAbortHandler {
		panic(http.ErrAbortHandler)
	}
	LogPanic(logger, value)

	responseStarted := w.Header().Get("Content-Type") != ""
	if responseStarted {
		panic(http.ErrAbortHandler)
	}

	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusInternalServerError)
	_, _ = io.WriteString(w, `{"errors":["internal error: the log has the details"]}`+"\n") // the client may be gone
}

// Recovering wraps next with Recover.
func Recovering(logger hclog.Logger, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer Recover(logger, w)
		next.ServeHTTP(w, r)
	})
}
