package vaultclient

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

const (
	// firstProbe and lastProbe bound the pause between two probes of a server that is out: a handful a minute, and its
	// return shows within lastProbe.
	firstProbe = time.Second
	lastProbe  = 8 * time.Second
	// sealedProbes is how many probes in a row must find a sealed server before an outage begins. Each uses a new
	// connection, which a Service may send to an unsealed pod.
	sealedProbes = 4
	// probeAge is how long a probe's answer is good for others who want to know.
	probeAge = 10 * time.Second
	// suspectAge is the least time between two probes that failing requests cause while probes find nothing wrong.
	suspectAge = time.Second
	// idleBreaker is how long a server that is out is probed though nobody asks for it any more.
	idleBreaker = 15 * time.Minute
)

// ServerKey identifies a server, with the way it is trusted and asked: two that differ in it do not share an outage, so
// that nobody's wrong certificate or short timeout takes a server away from others.
type ServerKey [sha256.Size]byte

// Key identifies s.
func (s Server) Key() ServerKey {
	encoded, err := json.Marshal(s) // maps are encoded in order
	if err != nil {
		panic(err) // strings, numbers and maps of strings only
	}
	return sha256.Sum256(encoded)
}

// Outage is the cause of the Problems that a server that is out gives to all who would ask it, without being asked.
type Outage struct {
	Server  ServerKey
	Address string
}

// Error names the server.
func (o *Outage) Error() string { return o.Address + " is out" }

// breaker is what is known of a server. The mutex of breakers guards it.
type breaker struct {
	server  Server
	problem *condition.Problem // nil: in use
	health  Health
	checked time.Time     // by the last probe
	asked   time.Time     // for, by somebody other than the pool itself
	pause   time.Duration // before the next one, while out
	next    time.Time
}

// breakers know which servers are out, and keep requests from these.
type breakers struct {
	probe       func(context.Context, Server) (Health, error) // asks a server, without a token, whether it can serve
	opened      func(ServerKey)                               // hears that a server went out; may be nil
	closedAgain func(ServerKey)                               // hears that it is back; may be nil
	changed     chan struct{}                                 // a server went out, or is back

	probes  singleflight.Group
	mu      sync.Mutex
	servers map[ServerKey]*breaker
}

func newBreakers(probe func(context.Context, Server) (Health, error)) *breakers {
	return &breakers{probe: probe, changed: make(chan struct{}, 1), servers: make(map[ServerKey]*breaker)}
}

// out tells whether a server is out.
func (s *breakers) out(key ServerKey) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.servers[key]
	return b != nil && b.problem != nil
}

// countOut counts the servers that are out.
func (s *breakers) countOut() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := 0
	for _, b := range s.servers {
		if b.problem != nil {
			out++
		}
	}
	return out
}

// guard fails if the server is out, and probes it when that is due.
func (s *breakers) guard(ctx context.Context, server Server) error {
	s.mu.Lock()
	b := s.servers[server.Key()]
	if b == nil || b.problem == nil {
		s.mu.Unlock()
		return nil
	}
	b.asked = time.Now()
	problem, due := b.problem, !b.asked.Before(b.next)
	s.mu.Unlock()
	if !due {
		return problem
	}
	_, err := s.examine(ctx, server)
	return err
}

// suspect makes sure of an error that says that the server is out: a probe decides. Without one, a single slow path or
// a request that breaks a handler would take the server away from all.
func (s *breakers) suspect(ctx context.Context, server Server, err error) error {
	var known *Outage
	if !condition.Is(err, v1beta1.ReasonServerSealed, v1beta1.ReasonServerUnreachable) || errors.As(err, &known) {
		return err
	}
	s.mu.Lock()
	b := s.servers[server.Key()]
	fresh := b != nil && time.Since(b.checked) < suspectAge
	if b != nil && b.problem != nil && time.Now().Before(b.next) {
		err, fresh = b.problem, true
	}
	s.mu.Unlock()
	if fresh {
		return err
	}
	if _, out := s.examine(ctx, server); condition.Is(out, v1beta1.ReasonServerSealed, v1beta1.ReasonServerUnreachable) {
		return out
	}
	return err
}

// health is what a recent probe found, or a new one. Errors are Problems: ServerSealed, ServerUnreachable, InvalidSpec.
func (s *breakers) health(ctx context.Context, server Server) (Health, error) {
	s.mu.Lock()
	b := s.servers[server.Key()]
	if b != nil {
		b.asked = time.Now()
	}
	if b != nil && (b.problem != nil && time.Now().Before(b.next) || b.problem == nil && time.Since(b.checked) < probeAge) {
		defer s.mu.Unlock()
		if b.problem != nil {
			return b.health, b.problem
		}
		return b.health, nil
	}
	s.mu.Unlock()
	return s.examine(ctx, server)
}

// examine probes the server, once for all who wait for it, and opens or closes its breaker.
func (s *breakers) examine(ctx context.Context, server Server) (Health, error) {
	key := server.Key()
	flight := s.probes.DoChan(string(key[:]), func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*server.timeout())
		defer cancel()
		health, err := s.probe(ctx, server)
		for n := 1; n < sealedProbes && condition.Is(err, v1beta1.ReasonServerSealed) && !s.out(key); n++ {
			health, err = s.probe(ctx, server)
		}
		return health, s.settle(server, health, err)
	})
	select {
	case result := <-flight:
		health, _ := result.Val.(Health)
		return health, result.Err
	case <-ctx.Done():
		return Health{}, ctx.Err()
	}
}

// settle notes what a probe found, and returns it as all will be told.
func (s *breakers) settle(server Server, health Health, err error) error {
	problem, _ := condition.As(err)
	out := condition.Is(err, v1beta1.ReasonServerSealed, v1beta1.ReasonServerUnreachable)
	if err != nil && !out {
		return err
	}
	key := server.Key()
	s.mu.Lock()
	b := s.servers[key]
	if b == nil {
		b = &breaker{server: server, asked: time.Now()}
		s.servers[key] = b
	}
	before := b.problem != nil
	b.health, b.checked, b.problem = health, time.Now(), nil
	notify := s.closedAgain
	if out {
		b.problem = &condition.Problem{Reason: problem.Reason, Message: problem.Message, Cause: &Outage{Server: key, Address: server.Address}}
		b.pause = timing.NextBackoff(b.pause, firstProbe, lastProbe)
		b.next = time.Now().Add(jitter(b.pause))
		err, notify = b.problem, s.opened
	} else {
		b.pause = 0
	}
	s.mu.Unlock()
	if before != out && notify != nil {
		notify(key)
	}
	if before != out {
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
	return err
}

// watch probes the servers that are out, each when it is due, until ctx ends. One that nobody asked for in a long time
// is forgotten: no resource uses it any more, and whoever does finds out again.
func (s *breakers) watch(ctx context.Context) {
	var probes sync.WaitGroup
	defer probes.Wait()
	for {
		due, forgotten, wait := s.due()
		for _, key := range forgotten {
			if s.closedAgain != nil {
				s.closedAgain(key) // whoever still waits for it is to look for itself
			}
		}
		for _, server := range due {
			probes.Go(func() { _, _ = s.examine(ctx, server) })
		}
		if !timing.SleepOrWake(ctx, wait, s.changed) {
			return
		}
	}
}

// due gives the servers to probe now, those that were out and are now forgotten, and how long none will be due. A probe
// that is under way counts as done.
func (s *breakers) due() (servers []Server, forgotten []ServerKey, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	wait = time.Hour
	now := time.Now()
	for key, b := range s.servers {
		switch {
		case b.problem == nil && now.Sub(b.checked) > idleTransport:
			delete(s.servers, key)
		case b.problem == nil:
		case now.Sub(b.asked) >= idleBreaker:
			delete(s.servers, key)
			forgotten = append(forgotten, key)
		case !now.Before(b.next):
			servers = append(servers, b.server)
			b.next = now.Add(2*b.server.timeout() + lastProbe)
			wait = min(wait, lastProbe)
		default:
			wait = min(wait, b.next.Sub(now))
		}
	}
	return servers, forgotten, wait
}

func jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.9 + 0.2*rand.Float64())) //nolint:gosec // no secret depends on it
}
