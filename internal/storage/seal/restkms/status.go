package restkms

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/base/printable"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// StatusError is a response other than 200. It keeps only documented error fields, because any other body may echo the request.
type StatusError struct {
	Host    string
	Status  int
	Code    string // such as NOT_FOUND, KeyDisabled or invalid_client; "" if the body is not a documented error
	Message string
}

// parseStatus reads the error formats of Google's APIs, Key Vault and OAuth 2.0.
func parseStatus(host string, status int, body []byte) *StatusError {
	var oauth struct {
		Error       string
		Description string `json:"error_description"`
	}
	var api struct {
		Error struct {
			Code            any // a string in Azure, a number in Google Cloud
			Status, Message string
			InnerError      struct{ Code string }
		}
	}

	e := &StatusError{Host: host, Status: status}
	if err := json.Unmarshal(body, &oauth); err == nil {
		e.Code = oauth.Error
		e.Message = oauth.Description
	} else if err := json.Unmarshal(body, &api); err == nil {
		code, _ := api.Error.Code.(string)
		e.Code = cmp.Or(api.Error.InnerError.Code, api.Error.Status, code)
		e.Message = api.Error.Message
	}

	e.Code = oneLine(e.Code, 64)
	e.Message = oneLine(e.Message, 500)
	return e
}

// oneLine returns at most limit printable characters of s.
func oneLine(s string, limit int) string {
	runes := []rune(printable.Line(s))
	return string(runes[:min(limit, len(runes))])
}

func (e *StatusError) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("%s returned %d %s", e.Host, e.Status, e.Code))
	if e.Message != "" {
		text += fmt.Sprintf(" (%s)", e.Message)
	}
	return text
}

// Explain wraps one of the seal package's errors, and adds what to do.
func (e *StatusError) Explain(problem error, remedy string) error {
	return fmt.Errorf("%w: %v. %s", problem, e, remedy)
}

// Unexpected explains a status that says nothing about the key or the credentials.
func (e *StatusError) Unexpected() error {
	if e.temporary() {
		return e.Explain(seal.ErrUnreachable, "Check the status of the service, and your quota")
	}
	return e.Explain(seal.ErrBadResponse, "Check the address, and any proxy in between")
}

func (e *StatusError) temporary() bool {
	return e.Status >= 500 || e.Status == http.StatusTooManyRequests || e.Status == http.StatusRequestTimeout
}
