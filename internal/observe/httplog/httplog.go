// Package httplog logs the errors of an http.Server and the panics of its handlers.
package httplog

import (
	"log"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// New returns an ErrorLog that writes at the debug level, because any client can cause most of its messages.
// A handler's panic is also logged as an error, without the panic's value, which could contain a secret.
func New(logger hclog.Logger) *log.Logger { return log.New(writer{logger}, "", 0) }

type writer struct{ logger hclog.Logger }

func (w writer) Write(p []byte) (int, error) {
	message := strings.TrimSpace(string(p))
	if strings.HasPrefix(message, "http: panic serving ") || strings.HasPrefix(message, "http2: panic serving ") {
		w.logger.Error("http: panic serving a request; set the log level to debug to see the stack")
	}
	w.logger.Debug(message)
	return len(p), nil
}
