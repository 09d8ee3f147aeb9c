package server

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

// followSealFiles reopens each seal whose files have changed while the node waits to be unsealed.
func (s *running) followSealFiles(ctx context.Context) {
	if !s.node.Unsealer.AcceptsNewFiles() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // a restore can hold the node's lock for minutes
	defer cancel()

	var failures []string
	for i, old := range s.node.Unsealer.Configured() {
		if !old.Source.HasChanged() {
			continue
		}

		next, err := sealconfig.Reopen(s.config.Seals, old)
		if err != nil {
			failures = append(failures, old.Name+": "+err.Error())
			continue
		}

		if replaced := s.node.Unsealer.ReplaceSeal(ctx, i, next); replaced {
			s.logger.Info("reloaded a seal, because its files have changed", "seal", old.Name)
			s.node.Restorer.Retry()
		}
	}

	if len(failures) > 0 && !slices.Equal(failures, s.sealFailures) {
		s.logger.Error("cannot use the changed files of a seal; correct them", "errors", failures)
	}
	s.sealFailures = failures
}
