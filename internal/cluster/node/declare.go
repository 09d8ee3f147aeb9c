package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/storage"
)

// stanzaRunner applies the initialize stanzas while this node is active. Node.sessionMu guards it.
type stanzaRunner struct {
	stop context.CancelFunc
	done sync.WaitGroup
}

func (d *stanzaRunner) stopRun() {
	if d.stop != nil {
		d.stop()
		d.done.Wait()
	}
}

// declareAgain is the pause after a temporary failure.
const declareAgain = time.Second

// start applies plan through s in the background, until stopRun is called or ctx is done.
func (d *stanzaRunner) start(ctx context.Context, plan *declare.Plan, store storage.Store, s Session, logger hclog.Logger) {
	ctx, d.stop = context.WithCancel(ctx)
	d.done.Go(func() {
		for {
			err := plan.Run(ctx, store, s, logger)
			if _, failed := errors.AsType[*declare.Failure](err); failed && ctx.Err() == nil {
				logger.Error("the initialize stanzas could not be applied", "error", err)
				return
			}
			if err == nil || ctx.Err() != nil {
				return
			}
			logger.Warn("the server was interrupted while applying the initialize stanzas; trying again", "error", err)
			if !timing.Sleep(ctx, declareAgain) {
				return
			}
		}
	})
}
