package gateway

import (
	"errors"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/engine"
)

// errTrial is a client's error, so that nothing retries the request.
var errTrial error = &engine.Error{Kind: engine.Invalid, Text: egress.ErrBlocked.Error(), Err: egress.ErrBlocked}

// explainTrial returns errTrial in place of an engine's advice to check the network, if trial mode caused err.
// It adds a warning to the response of a write.
func (x *exchange) explainTrial(resp *Response, err error) error {
	if err == nil {
		if x.effects.Committed.Load() > 0 {
			warnOfTrial(x.audit.last, resp)
		}
		return nil
	}

	if x.wasRefused() || errors.Is(err, egress.ErrBlocked) {
		return errTrial
	}
	return err
}

// warnOfTrial tells a client that may have mistaken a trial for production where its write went.
func warnOfTrial(v *visit, resp *Response) {
	if v == nil || v.engReq == nil || v.engReq.Operation.Reads() || isLoginOrRenewal(v) {
		return
	}

	resp.Warnings = append(resp.Warnings,
		"This server is in trial mode. Its changes are not backed up, and never reach production or external systems.")
	resp.Empty = false
}
