package volume

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
)

// Pool lets the volumes of a node share their connections to a server. The zero value is ready to use.
type Pool struct {
	mu       sync.Mutex
	byServer map[string]connections // keyed by the server's settings
}

type connections struct {
	certStamp string // identifies the certificate files that the transport was created with
	slots     chan struct{}
	http.RoundTripper
}

// maxConcurrentFills limits how many volumes at a time may do their initial read of secrets from the same server. A higher limit
// would use more memory, and the volumes would not be ready any sooner.
const maxConcurrentFills = 32

// AcquireSlot waits until fewer than maxConcurrentFills volumes are reading their first secrets from the server. The caller must
// call done when its volume has finished reading.
func (s *Spec) AcquireSlot(ctx context.Context) (done func(), err error) {
	select {
	case s.slots <- struct{}{}:
		return func() { <-s.slots }, nil
	case <-ctx.Done():
		return nil, errors.New("the server is not responding: this volume was queued behind other volumes that are still waiting for a response")
	}
}

// Join makes s share connections with all volumes that have the same server settings. Join also sets s.CertStamp, which
// identifies the current version of the certificate files. A volume with an outdated CertStamp must be reopened.
func (p *Pool) Join(s *Spec) error {
	server := s.Server
	server.Namespace = "" // the namespace is only a request header, so it does not affect the connection
	settings, err := json.Marshal(server)
	if err != nil {
		return err
	}
	stamp := certStampOf(server)
	p.mu.Lock()
	defer p.mu.Unlock()
	shared := p.byServer[string(settings)]
	if shared.RoundTripper == nil || shared.certStamp != stamp {
		transport, err := remote.NewSharedTransport(server)
		if err != nil {
			return fmt.Errorf("cannot create a client for the server: %w", err)
		}
		if p.byServer == nil {
			p.byServer = map[string]connections{}
		}
		shared = connections{stamp, make(chan struct{}, maxConcurrentFills), transport}
		p.byServer[string(settings)] = shared
	}
	s.Server.Connections, s.CertStamp, s.slots = shared.RoundTripper, stamp, shared.slots
	return nil
}

// certStampOf returns a string that changes when any certificate file configured in s changes.
func certStampOf(s config.Server) string {
	files := []string{s.CACert, s.ClientCert, s.ClientKey}
	if s.CAPath != "" {
		more, _ := filepath.Glob(filepath.Join(s.CAPath, "*")) // Glob fails only if the pattern is malformed
		files = append(files, more...)
	}
	stamp := ""
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			stamp += fmt.Sprintf("%s %d %d\n", file, info.Size(), info.ModTime().UnixNano())
		}
	}
	return stamp
}
