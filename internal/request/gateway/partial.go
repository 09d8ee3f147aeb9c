package gateway

import (
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// PartialError is the error of a request that had, or may have had, an effect before it failed.
type PartialError struct {
	Err error
	// Progress tells the client what was done. It is empty if Err is a handler's own error, which explains that better.
	Progress string
	// Committed is set if the request may have written to storage. Only the client may then repeat it, unless Failover is set.
	Committed bool
	// Failover is set if the next active node can finish the request.
	Failover *Failover
}

// Failover describes a revocation whose node is no longer active. Revocation is idempotent, so it may be repeated.
type Failover struct {
	Forced  bool `json:"forced"`
	Removed int  `json:"removed"` // leases that are known to be removed without revocation
}

func (e *PartialError) Error() string { return e.Err.Error() }

func (e *PartialError) Unwrap() error { return e.Err }

// withProgress returns err as a *PartialError if the request may have had an effect.
func withProgress(err error, effects *storage.Effects) error {
	if _, ok := errors.AsType[*PartialError](err); ok {
		return err
	}

	committed := effects.Committed.Load()
	unknown := effects.Unknown.Load()
	external := effects.External.Load()
	hadNoEffect := committed+unknown == 0 && !external
	if err == nil || hadNoEffect {
		return err
	}

	out := &PartialError{Err: err, Committed: committed+unknown > 0}
	engineErr, _ := errors.AsType[*engine.Error](err)
	if engineErr == nil && errors.Is(err, storage.ErrUnknownOutcome) {
		unknown-- // the error itself reports this one
	}
	isGeneric := engineErr == nil || engineErr.Kind == engine.Internal || engineErr == errContended || engineErr == errNoMount
	if isGeneric {
		out.Progress = describeProgress(committed, unknown, external)
	}

	sealed := errors.Is(err, barrier.ErrSealed)
	standbyWouldRepeat := sealed || errors.Is(err, storage.ErrNotLeader)
	wouldWriteTwice := out.Committed && standbyWouldRepeat
	if !wouldWriteTwice {
		return out
	}

	// Drop the cause, so that a standby does not repeat a request that has written to storage.
	switch {
	case engineErr != nil:
		out.Err = &engine.Error{Kind: engineErr.Kind, Text: engineErr.Text}
	case sealed:
		out.Err = engine.Errorf(engine.Unavailable, "Vault is sealed")
	default:
		out.Err = engine.Errorf(engine.Unavailable, "the active node changed")
	}
	return out
}

func describeProgress(committed, unknown int64, external bool) string {
	var done []string
	if committed > 0 {
		done = append(done, fmt.Sprintf("%d of its writes succeeded", committed))
	}
	if unknown > 0 {
		done = append(done, fmt.Sprintf("%d of its writes may have succeeded", unknown))
	}
	if external {
		done = append(done, "it may have changed something outside storage")
	}

	if len(done) == 0 {
		return ""
	}
	return "The request did not finish, but " + strings.Join(done, ", and ") + ". Check the current state before you retry"
}
