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

// Pool has the volumes of a node share their connections to a server. The zero value is ready.
type Pool struct {
	mu       sync.Mutex
	byServer map[string]connections // by the settings of the server
}

type connections struct {
	certStamp string // of the certificates that they were made with
	slots     chan struct{}
	http.RoundTripper
}

// maxConcurrentFills is how many volumes of a server are filled at a time. More make the last one ready no sooner: they only need memory while they wait.
const maxConcurrentFills = 32

// AcquireSlot waits until a volume of the server may be filled. done must be called when it is.
func (s *Spec) AcquireSlot(ctx context.Context) (done func(), err error) {
	select {
	case s.slots <- struct{}{}:
		return func() { <-s.slots }, nil
	case <-ctx.Done():
		return nil, errors.New("the server does not answer: other volumes wait for it too")
	}
}

// Join has s use the connections of all others that reach its server in the same way. Its stamp changes with the certificates on the disk: a volume that
// has another one is to be opened again.
func (p *Pool) Join(s *Spec) error {
	server := s.Server
	server.Namespace = "" // it is a header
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
			return fmt.Errorf("the server cannot be asked: %w", err)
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

// certStampOf changes when a file changes that s names.
func certStampOf(s config.Server) string {
	files := []string{s.CACert, s.ClientCert, s.ClientKey}
	if s.CAPath != "" {
		more, _ := filepath.Glob(filepath.Join(s.CAPath, "*")) // it fails for a wrong pattern only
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
