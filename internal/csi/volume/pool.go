package volume

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
)

// Pool lets the volumes of a node share their connections to a server. Each Kubernetes namespace has its own, so that its slow
// requests delay no other. The zero value is ready to use.
type Pool struct {
	mu       sync.Mutex
	byServer map[poolKey]connections
}

type poolKey struct{ podNamespace, settings string }

// poolTTL is how long the pool keeps connections that no volume joins. Volumes that have them continue to use them.
const poolTTL = 10 * time.Minute

type connections struct {
	certStamp string // identifies the certificate files that the transport was created with
	slots     chan struct{}
	joined    time.Time
	http.RoundTripper
}

// maxConcurrentFills limits how many volumes of a namespace may do their initial read of secrets from one server at once. A higher limit
// would use more memory, and the volumes would not be ready any sooner.
const maxConcurrentFills = 32

// AcquireSlot waits until fewer than maxConcurrentFills volumes are reading their first secrets from the server. The caller must
// call done when its volume has finished reading.
func (s *Spec) AcquireSlot(ctx context.Context) (done func(), err error) {
	select {
	case s.slots <- struct{}{}:
		return func() { <-s.slots }, nil
	case <-ctx.Done():
		return nil, errors.New("the server is not responding: " +
			"this volume was queued behind other volumes that are still waiting for a response")
	}
}

// Join makes s share connections with the volumes in podNamespace that have the same server settings. Join also sets s.CertStamp, which
// identifies the current version of the certificate files. A volume with an outdated CertStamp must be reopened.
func (p *Pool) Join(s *Spec, podNamespace string) error {
	server := s.Server
	server.Namespace = "" // the namespace is only a request header, so it does not affect the connection
	settings, err := json.Marshal(server)
	if err != nil {
		return err
	}
	stamp := certStampOf(server)

	p.mu.Lock()
	defer p.mu.Unlock()

	key := poolKey{podNamespace, string(settings)}
	shared := p.byServer[key]
	if shared.RoundTripper == nil || shared.certStamp != stamp {
		transport, err := remote.NewSharedTransport(server)
		if err != nil {
			return fmt.Errorf("cannot create a client for the server: %w", err)
		}

		if p.byServer == nil {
			p.byServer = map[poolKey]connections{}
		}
		maps.DeleteFunc(p.byServer, func(_ poolKey, c connections) bool { return time.Since(c.joined) > poolTTL })
		shared = connections{certStamp: stamp, slots: make(chan struct{}, maxConcurrentFills), RoundTripper: transport}
	}
	shared.joined = time.Now()
	p.byServer[key] = shared

	s.Server.Connections = shared.RoundTripper
	s.CertStamp = stamp
	s.slots = shared.slots
	if s.foreign {
		s.Server.Connections = foreignTransport{shared.RoundTripper}
	}
	return nil
}

// certStampOf returns a string that changes when any certificate file configured in s changes.
func certStampOf(s config.Server) string {
	files := []string{s.CACert, s.ClientCert, s.ClientKey}
	if s.CAPath != "" {
		more, _ := filepath.Glob(filepath.Join(s.CAPath, "*")) // Glob fails only if the pattern is malformed
		files = append(files, more...)
	}

	var stamp strings.Builder
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintf(&stamp, "%s %d %d\n", file, info.Size(), info.ModTime().UnixNano())
		}
	}
	return stamp.String()
}
