package instant

import (
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// retryDelay coalesces the retries that a batch of changes causes.
const retryDelay = time.Second

// RetryRefused wakes the resources whose requests a server refused. Call it after writing a policy, role or mount, so that dependent
// resources converge in seconds, regardless of their backoff.
func (h *Hub) RetryRefused() {
	var refused []target
	h.metrics.mu.Lock()
	for t, state := range h.metrics.states {
		switch state.reason {
		case v1beta1.ReasonLoginFailed, v1beta1.ReasonPermissionDenied, v1beta1.ReasonMountNotFound,
			v1beta1.ReasonNotFound, v1beta1.ReasonWriteRefused:
			refused = append(refused, t)
		}
	}
	h.metrics.mu.Unlock()

	h.mu.Lock()
	defer h.mu.Unlock()
	for i, t := range refused {
		t.wake(retryDelay+time.Duration(i)*wakePause, normal)
	}
}
