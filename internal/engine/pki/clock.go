package pki

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// A clock that is ahead makes valid certificates look expired. Tidying would then drop them from the CRL for good. So a deletion
// that is far overdue, as after a jump of the clock, gives the owner time to correct it. Both are in seconds.
const (
	maxOverdue   = 24 * 60 * 60
	overdueDelay = 7 * 24 * 60 * 60
)

// postponeIfOverdue returns a new time for a deletion that was due at the Unix time at, or 0 if it may run.
func postponeIfOverdue(at int64) int64 {
	now := time.Now().Unix()
	if now-at <= maxOverdue {
		return 0
	}
	return now + overdueDelay
}

// Reschedule implements engine.Rescheduler.
func (b *backend) Reschedule(ctx context.Context, req *engine.Request, at int64, id string) error {
	ca, isCRL := strings.CutPrefix(id, dueCRL)
	if !isCRL && id != dueAuto && id != dueTidy {
		return nil
	}

	c, err := b.lists.configs.settings(ctx, req.Storage)
	if err != nil {
		return err
	}
	if isCRL {
		return renewFutureCRL(ctx, req, c, ca)
	}

	t, err := loadTidy(ctx, req.Storage)
	if err != nil {
		return err
	}

	now := time.Now().Unix()
	switch {
	case id == dueAuto && at > now+c.autoTidy().Interval:
		return t.scheduleAuto(req, c)
	case id == dueTidy && at == t.DueAt && at > now+t.Pause:
		req.Due.Remove(at, dueTidy)
		return t.next(req, now)
	}
	return nil
}

// renewFutureCRL replaces a CRL or delta CRL that is dated in the future, because clients reject it.
func renewFutureCRL(ctx context.Context, req *engine.Request, c *config, ca string) error {
	var s listState
	if _, err := storage.GetJSON(ctx, req.Storage, crlPrefix+ca, &s); err != nil {
		return err
	}

	now := time.Now()
	latestDelta := now.Add(orDefault(c.CRL.DeltaEvery, deltaEvery)).Unix()
	if max(s.Made, s.DeltaMade) <= now.Unix() && s.DeltaDue <= latestDelta {
		return nil
	}

	req.Due.Remove(s.DeltaDue, dueDelta+ca)
	s.DeltaMade, s.DeltaDue = min(s.DeltaMade, now.Unix()), 0
	s.Number, s.Made = s.next(), now.Unix()
	s.schedule(req, c, ca)
	return storage.PutJSON(req.Storage, crlPrefix+ca, &s)
}
