package database

import (
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// unused is after how long connections that nobody asks for are let go, whatever
// their own settings are: what an engine that was replaced still opened ends by it.
const unused = 5 * time.Minute

// servers are the pools of connections, by the name of their connection. Safe for
// concurrent use.
type servers struct {
	mu      sync.Mutex
	open    map[string]*held
	dropped []*held // for unlock to close
}

// held is one pool, made of settings; another is made when they have changed.
type held struct {
	server
	settings dbms.Settings
	idle     *time.Timer
}

func newServers() *servers { return &servers{open: map[string]*held{}} }

// get is the pool of settings for the connection called name.
func (s *servers) get(name string, k kind, settings dbms.Settings) (server, error) {
	s.mu.Lock()
	defer s.unlock()
	if h := s.open[name]; h != nil && h.settings == settings && h.idle.Reset(unused) {
		return h.server, nil
	}
	s.drop(name)
	srv, err := k.open(settings)
	if err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	h := &held{server: srv, settings: settings}
	h.idle = time.AfterFunc(unused, func() {
		s.mu.Lock()
		defer s.unlock()
		if s.open[name] == h {
			s.drop(name)
		} else {
			s.dropped = append(s.dropped, h)
		}
	})
	s.open[name] = h
	return srv, nil
}

// unlock releases mu, and then closes the dropped pools. Closing may wait for a database, which must not delay the others.
func (s *servers) unlock() {
	dropped := s.dropped
	s.dropped = nil
	s.mu.Unlock()
	for _, h := range dropped {
		h.Close()
	}
}

// drop removes the pool called name; mu is held.
func (s *servers) drop(name string) {
	if h := s.open[name]; h != nil {
		h.idle.Stop()
		s.dropped = append(s.dropped, h)
		delete(s.open, name)
	}
}

// close closes the pools of the connection called name.
func (s *servers) close(name string) {
	s.mu.Lock()
	defer s.unlock()
	s.drop(name)
	s.drop(pendingOf(name))
}

func (s *servers) closeAll() {
	s.mu.Lock()
	defer s.unlock()
	for name := range s.open {
		s.drop(name)
	}
}

// pendingOf names the pool with the password that is being set; no connection is
// called so.
func pendingOf(name string) string { return name + "/pending" }
