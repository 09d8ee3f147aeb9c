package httpapi

import (
	"hash/maphash"
	"net/netip"
	"time"

	"golang.org/x/time/rate"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster"
)

// Requests without a valid token are audited too, so a stranger could rotate the whole audit log away in seconds.
// A public listener therefore limits their bytes.
const (
	anonymousRate    = 2 << 10 // per second and source
	anonymousBurst   = 2 << 20 // above the largest body that such a request may have
	anonymousSources = 10      // how many sources can use their whole limit at once
	recordOverhead   = 1 << 10 // what a request costs besides its URL and body
)

var errAnonymousLimit = engine.Errorf(engine.TooMany,
	"too many requests without a valid token at the public address: wait a minute, and try again")

// anonymousLimit limits each source, and all together. Sources with the same hash share a limit, which bounds the memory.
type anonymousLimit struct {
	seed    maphash.Seed
	sources [1024]*rate.Limiter
	total   *rate.Limiter
}

func newAnonymousLimit() *anonymousLimit {
	l := &anonymousLimit{
		seed:  maphash.MakeSeed(),
		total: rate.NewLimiter(anonymousSources*anonymousRate, anonymousSources*anonymousBurst),
	}
	for i := range l.sources {
		l.sources[i] = rate.NewLimiter(anonymousRate, anonymousBurst)
	}
	return l
}

func (l *anonymousLimit) allow(client netip.Addr, bytes int) bool {
	now := time.Now()
	own := l.sources[maphash.Comparable(l.seed, cluster.Source(client))%uint64(len(l.sources))]
	if !own.AllowN(now, bytes) {
		return false
	}
	return l.total.AllowN(now, bytes)
}

// chargeAnonymous counts bytes of x against the limit, if x came to this public listener without a valid token.
func (h *Handler) chargeAnonymous(x *exchange, bytes int) error {
	isStatus := h.local[x.path] != nil && !isWrite(x.r.Method) // not audited
	if h.anonymous == nil || isStatus || bytes == 0 || h.hasValidToken(x) {
		return nil
	}

	if !h.anonymous.allow(x.clientAddress().Addr(), bytes) {
		x.w.Header().Set("Retry-After", "60")
		return errAnonymousLimit
	}
	return nil
}
