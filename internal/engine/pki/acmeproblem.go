package pki

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/internal/engine"
)

// The problem types of RFC 8555 (6.7), RFC 9773 and draft-ietf-acme-profiles.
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

// problem is an error in the format that ACME clients expect (RFC 7807).
type problem struct {
	Type       string   `json:"type"`
	Detail     string   `json:"detail"`
	Status     int      `json:"status,omitempty"`
	Algorithms []string `json:"algorithms,omitempty"`
}

func (p *problem) Error() string { return p.Detail }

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

// asProblem converts an engine.Invalid error to a problem of the given type. It returns other errors unchanged.
func asProblem(problemType string, err error) error {
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Kind == engine.Invalid {
		return problemf(problemType, "%s", e.Text)
	}
	return err
}

// problemResponse converts an ACME problem to a response, and returns other errors unchanged.
func problemResponse(err error) (*engine.Response, error) {
	p, ok := errors.AsType[*problem](err)
	if !ok {
		return nil, err
	}

	body, _ := json.Marshal(p) // this type always encodes
	return &engine.Response{
		Raw: &engine.Raw{Status: p.Status, ContentType: "application/problem+json", Header: http.Header{}, Body: body},
	}, nil
}
