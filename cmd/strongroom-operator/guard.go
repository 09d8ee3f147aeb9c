package main

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"

	"github.com/strongroom/strongroom/internal/base/timing"
)

const (
	// The API server publishes a schema shortly after its CRD changes, so the startup check retries.
	publishAttempts = 10
	publishPause    = 500 * time.Millisecond
	// guardInterval can be short, because an unchanged schema costs only a 304 response.
	guardInterval = 5 * time.Second
)

// requireAllFields fails unless the cluster serves every kind with every field.
func (c *schemaChecker) requireAllFields(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		err := c.checkFields(ctx)
		if err == nil || attempt == publishAttempts {
			return err
		}

		if !timing.Sleep(ctx, publishPause) {
			return err
		}
	}
}

func (c *schemaChecker) checkFields(ctx context.Context) error {
	diff, err := c.diff(ctx)
	if err != nil {
		return err
	}
	return diff.err()
}

// schemaGuard stops the operator when the CRDs lack its fields. The API server silently drops such fields. The operator would then forget
// what it has issued, and issue it again at every reconciliation.
type schemaGuard struct {
	checker *schemaChecker
	logger  logr.Logger
	stop    context.CancelCauseFunc
}

// runGuarded calls run if the CRDs are complete, and cancels its context when they no longer are. run must create its clients from the
// config that it receives.
func runGuarded(ctx context.Context, cluster *rest.Config, logger logr.Logger, run func(context.Context, *rest.Config) error) error {
	checker, err := newSchemaChecker(cluster)
	if err != nil {
		return err
	}
	if err := checker.requireAllFields(ctx); err != nil {
		return err
	}

	guarded, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	guard := &schemaGuard{checker: checker, logger: logger, stop: stop}
	cluster = rest.CopyConfig(cluster)
	cluster.WarningHandlerWithContext = guard
	go guard.pollSchemas(guarded)

	err = run(guarded, cluster)
	stoppedByGuard := guarded.Err() != nil && ctx.Err() == nil
	if stoppedByGuard {
		return context.Cause(guarded)
	}
	return err
}

// pollSchemas checks for missing fields until ctx is done. It ignores a missing kind, which has no resources to damage.
// Also, an API server that has just restarted publishes its kinds one by one.
func (g *schemaGuard) pollSchemas(ctx context.Context) {
	ticker := time.NewTicker(guardInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}

		diff, err := g.checker.diff(ctx)
		if err != nil {
			g.logger.V(1).Info("the CRDs were not checked", "error", err.Error())
			continue
		}
		if len(diff.fields) > 0 {
			g.stop(schemaDiff{fields: diff.fields}.err())
		}
	}
}

// HandleWarningHeaderWithContext stops the operator at the first status field that the API server drops, without waiting
// for the next poll. The operator writes the status of its own kinds only.
func (g *schemaGuard) HandleWarningHeaderWithContext(_ context.Context, _ int, _, text string) {
	quoted, unknown := strings.CutPrefix(text, "unknown field ")
	field, err := strconv.Unquote(quoted)
	droppedStatusField := unknown && err == nil && strings.HasPrefix(field, "status.")
	if droppedStatusField {
		g.stop(schemaDiff{fields: []string{field}}.err())
		return
	}
	g.logger.Info("warning from the API server", "warning", text)
}
