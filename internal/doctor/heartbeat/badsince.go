package heartbeat

import (
	"context"
	"time"
)

// recordBadSince returns when the consecutive bad reports began, which may have been on another node.
func (s *Sender) recordBadSince(ctx context.Context, node Node) time.Time {
	stored, _ := loadBadSince(ctx, node)                            // after an error, this node counts alone
	isUsable := !stored.IsZero() && !stored.After(s.state.lastBeat) // the other node's clock may have been ahead

	if s.state.badSince.IsZero() {
		s.state.badSince = s.state.lastBeat
		if isUsable {
			s.state.badSince = stored
		}
	}
	if !isUsable {
		s.storeBadSince(ctx, node, s.state.badSince)
	}
	return s.state.badSince
}

// clearBadSince writes only after a bad report, so a healthy cluster stays idle.
func (s *Sender) clearBadSince(ctx context.Context, node Node) {
	s.state.badSince = time.Time{}
	if stored, err := loadBadSince(ctx, node); err == nil && !stored.IsZero() {
		s.storeBadSince(ctx, node, time.Time{})
	}
}

func loadBadSince(ctx context.Context, node Node) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, storageTimeout)
	defer cancel()
	return node.BadSince(ctx)
}

func (s *Sender) storeBadSince(ctx context.Context, node Node, since time.Time) {
	ctx, cancel := context.WithTimeout(ctx, storageTimeout)
	defer cancel()

	if err := node.SetBadSince(ctx, since); err != nil {
		s.logger.Debug("cannot store the heartbeat's state for the next active node", "error", err)
	}
}
