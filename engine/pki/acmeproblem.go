package pki

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/engine"
)

// The problem types of RFC 8555, 6.7, of RFC 9773 and of draft-ietf-acme-profiles, with the status that each is sent with.
const (
	accountMissing     = "accountDoesNotExist"
	alreadyReplaced    = "alreadyReplaced"
	alreadyRevoked     = "alreadyRevoked"
	badCSR             = "badCSR"
	badNonce           = "badNonce"
	badPublicKey       = "badPublicKey"
	badReason          = "badRevocationReason"
	badAlgorithm       = "badSignatureAlgorithm"
	connectionFailed   = "connection"
	dnsProblem         = "dns"
	bindingRequired    = "externalAccountRequired"
	incorrectResponse  = "incorrectResponse"
	invalidContact     = "invalidContact"
	invalidProfile     = "invalidProfile"
	malformed          = "malformed"
	orderNotReady      = "orderNotReady"
	rejectedIdentifier = "rejectedIdentifier"
	serverInternal     = "serverInternal"
	tlsProblem         = "tls"
	unauthorized       = "unauthorized"
	unsupportedIdent   = "unsupportedIdentifier"
)

// problem is an error as ACME clients are told of it: RFC 7807.
type problem struct {
	Type       string   `json:"type"`
	Detail     string   `json:"detail"`
	Status     int      `json:"status,omitempty"`
	Algorithms []string `json:"algorithms,omitempty"`
}

func (t *problem) Error() string { return t.Detail }

// problemf is a trouble of one of the types above.
func problemf(problemType, format string, args ...any) *problem {
	status := http.StatusBadRequest
	switch problemType {
	case unauthorized, bindingRequired, orderNotReady:
		status = http.StatusForbidden
	case alreadyReplaced:
		status = http.StatusConflict
	case serverInternal:
		status = http.StatusInternalServerError
	}
	return &problem{Type: "urn:ietf:params:acme:error:" + problemType, Detail: fmt.Sprintf(format, args...), Status: status}
}

// asProblem is err in ACME's words: what the rest of the engine refuses is of the type kind.
func asProblem(problemType string, err error) error {
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Kind == engine.Invalid {
		return problemf(problemType, "%s", e.Text)
	}
	return err
}

// problemResponse answers a trouble. Other errors are not ACME's.
func problemResponse(err error) (*engine.Response, error) {
	t, ok := errors.AsType[*problem](err)
	if !ok {
		return nil, err
	}
	body, _ := json.Marshal(t) // it always encodes
	return &engine.Response{Raw: &engine.Raw{Status: t.Status, ContentType: "application/problem+json", Header: http.Header{}, Body: body}}, nil
}
