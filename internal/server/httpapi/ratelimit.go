package httpapi

import (
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/request/gateway"
)

// setRateLimitHeaders sets the rate limit headers (https://developer.hashicorp.com/vault/api-docs/system/quotas-config).
func setRateLimitHeaders(w http.ResponseWriter, req *gateway.Request) {
	v := req.Rate
	if v == nil {
		return
	}

	hd := w.Header()
	if !v.Allowed {
		seconds := math.Ceil(v.After(time.Now()).Seconds())
		hd.Set("Retry-After", strconv.Itoa(int(seconds)))
	}
	if req.ShowRate {
		hd.Set("X-Ratelimit-Limit", strconv.FormatInt(v.Limit, 10))
		hd.Set("X-Ratelimit-Remaining", strconv.FormatInt(v.Remaining, 10))
		hd.Set("X-Ratelimit-Reset", strconv.FormatInt(v.Reset.Unix(), 10))
	}
}
