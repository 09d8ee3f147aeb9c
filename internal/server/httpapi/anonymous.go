package httpapi

import (
	"hash/maphash"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/engine"
)

// Requests without a valid token are audited too, so a stranger could rotate the whole audit log away in seconds.
// A public listener therefore limits their bytes.
const (
	anonymousRate    = 2 << 10 // per second and source
	anonymousBurst   = 2 << 20 // several hundred logins
	anonymousSources = 10      // how many sources can use their whole limit at once
)

// These approximate the size of an audit record.
const (
	recordOverhead = 1 << 10
	escapeOverhead = 5 // as in \u003c
	hashedValue    = 80
	maxValues      = 256 // a request without a token that has more is recorded without them
)

// headCost estimates what the audit log records of a request besides its body. An audit device may record any header.
func headCost(r *http.Request) int {
	cost := recordOverhead + dataCost([]byte(r.RequestURI))
	for _, values := range r.Header {
		for _, value := range values {
			cost += hashedValue + dataCost([]byte(value))
		}
	}
	return cost
}

// dataCost estimates what the audit log records of JSON, a form or a query.
func dataCost(data []byte) int {
	var separators, escaped int
	for _, b := range data {
		if b == ',' || b == '&' {
			separators++
		}

		isControl := b < ' ' && b != '\n'
		if isControl || b > '~' || strings.IndexByte("<>&", b) >= 0 {
			escaped++
		}
	}
	return len(data) + escapeOverhead*escaped + hashedValue*min(separators, maxValues)
}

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

func (l *anonymousLimit) allow(client netip.Addr, cost int) bool {
	now := time.Now()
	own := l.sources[maphash.Comparable(l.seed, cluster.Source(client))%uint64(len(l.sources))]
	if !own.AllowN(now, cost) {
		return false
	}
	return l.total.AllowN(now, cost)
}

// chargeAnonymous counts a part of x against the limit, if x came to this public listener without a valid token.
func (h *Handler) chargeAnonymous(x *exchange, cost func() int) error {
	if h.anonymous == nil {
		return nil
	}

	isStatus := h.local[x.path] != nil && !isWrite(x.r.Method) // not audited
	if isStatus || h.hasValidToken(x) {
		return nil
	}

	if !h.anonymous.allow(x.clientAddress().Addr(), cost()) {
		x.w.Header().Set("Retry-After", "60")
		return errAnonymousLimit
	}
	return nil
}
