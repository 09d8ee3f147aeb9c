package raftstore_test

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// chooseFaults returns the faults of this run, each as often as it should occur. A fault returns once it is over, and several overlap.
func (s *simulation) chooseFaults() []func() {
	return slices.Concat(
		repeated(s.disturbLink, oneOf(s.random, 1, 3)),
		repeated(s.disturbNode, oneOf(s.random, 1, 4)),
		repeated(s.isolate, oneOf(s.random, 0, 2, 6)),
		repeated(s.slowDisk, oneOf(s.random, 0, 2, 4)),
		repeated(s.compact, oneOf(s.random, 0, 2, 4)),
		repeated(s.crash, oneOf(s.random, 0, 0, 1, 2)),
		repeated(s.damage, oneOf(s.random, 0, 0, 2)),
		repeated(s.transfer, oneOf(s.random, 0, 1, 3)),
		repeated(s.changeMembers, oneOf(s.random, 0, 0, 1, 3)),
	)
}

// victim returns a random node, and half the time a leader.
func (s *simulation) victim() *simNode {
	if leader := s.leader(); leader != nil && s.oneIn(2) {
		return s.nodes[leader.id]
	}
	return s.nodes[oneOf(s.random, s.ids...)]
}

// awaitEnd waits until a fault ends: at a random time, or just as a term begins. Most bugs hide around a change of leader.
func (s *simulation) awaitEnd(limit time.Duration) {
	if s.oneIn(2) {
		time.Sleep(s.upTo(limit))
		return
	}

	select {
	case <-s.newTerm:
	case <-time.After(limit):
	}
}

// disturbLink disturbs one direction between two nodes.
func (s *simulation) disturbLink() {
	s.disturb(s.randomDisturbance(simLink{s.victim().id, s.victim().id}), 5*time.Second)
}

// disturbNode disturbs all of one node's traffic.
func (s *simulation) disturbNode() {
	s.disturb(s.randomDisturbance(s.linksOf(s.victim())...), 5*time.Second)
}

// isolate cuts a node off, often for long enough that it misses a term.
func (s *simulation) isolate() {
	s.disturb(&disturbance{links: s.linksOf(s.victim()), kind: refused, percent: 100}, 8*time.Second)
}

func (s *simulation) linksOf(n *simNode) []simLink {
	var links []simLink
	for _, id := range s.ids {
		links = append(links, simLink{n.id, id}, simLink{id, n.id})
	}
	return links
}

func (s *simulation) randomDisturbance(links ...simLink) *disturbance {
	return &disturbance{
		links:   links,
		kind:    oneOf(s.random, delayed, delayed, delayed, refused, dropped, duplicated),
		percent: oneOf[int64](s.random, 30, 70, 100),
		delay:   oneOf(s.random, 600*ms, time.Second, 2*time.Second, 4*time.Second, longestDelay),
	}
}

func (s *simulation) disturb(d *disturbance, limit time.Duration) {
	s.history.trace("begins: %+v", *d)
	end := s.network.disturb(d)

	s.awaitEnd(limit)
	end()
	s.history.trace("ends: %+v", *d)
}

// slowDisk makes one of a node's next few writes slow, sometimes beyond the limit of a stalled disk.
func (s *simulation) slowDisk() {
	if p := s.victim().running.Load(); p != nil {
		delay := s.upTo(oneOf(s.random, 4*time.Second, 4*time.Second, 8*time.Second))
		p.beforeSomeWrite(func() {
			s.history.trace("%s: a write takes %s", p.id, delay)
			time.Sleep(delay)
		})
	}
}

// compact takes a snapshot, so that a node that lags needs one.
func (s *simulation) compact() {
	if p := s.victim().running.Load(); p != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = p.store.Snapshot(ctx) // Raft may refuse
	}
}

// damage makes a node ask for the leader's state, which must cost it no acknowledged entry.
func (s *simulation) damage() {
	if p := s.victim().running.Load(); p != nil {
		s.history.trace("%s: finds damage", p.id)
		raftstore.MarkDamaged(p.store)
	}
}

// crash cuts a node's power, preferably between two writes, and starts it again.
func (s *simulation) crash() {
	n := s.victim()
	p := n.running.Load()
	if p == nil {
		return
	}

	writing := make(chan struct{})
	p.beforeSomeWrite(func() { close(writing) })
	select {
	case <-writing:
	case <-time.After(s.upTo(time.Second)):
	}

	if crashed := n.crash(p); !crashed {
		return
	}
	s.tasks.Go(p.close)

	s.awaitEnd(oneOf(s.random, 20*ms, 3*time.Second))
	if err := n.start(); err != nil {
		s.history.fail("%s does not start again: %v", n.id, err)
	}
}

// loseNode sometimes cuts a node's power, and leaves it off. It returns that node, or nil.
func (s *simulation) loseNode() *simNode {
	n := s.victim()
	p := n.running.Load()
	hasElected := s.history.newestVersion() > 0 // until then, only one founder may know the members
	if p == nil || !hasElected || s.oneIn(2) {
		return nil
	}

	if crashed := n.crash(p); !crashed {
		return nil
	}
	s.tasks.Go(p.close)
	return n
}

func (s *simulation) transfer() {
	leader := s.leader()
	if leader == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	to := oneOf(s.random, s.ids...)
	err := leader.guard.TransferLeadership(ctx, string(to))
	s.history.trace("%s: transfer to %s: %v", leader.id, to, err)
}

func (s *simulation) changeMembers() {
	leader := s.leader()
	if leader == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	id := string(oneOf(s.random, s.ids...))
	_ = oneOf(s.random, // the trace has Raft's own report
		func() error { return leader.store.AddVoter(ctx, id, id) },
		func() error { return leader.store.AddNonvoter(ctx, id, id) },
		func() error { return leader.store.RemoveServer(ctx, id) },
	)()
}
