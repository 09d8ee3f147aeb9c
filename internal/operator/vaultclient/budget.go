package vaultclient

import (
	"context"
	"errors"
	"io"
	"sync"
)

// Limits on the estimated memory of decoded responses, in bytes. A tenant's server chooses their size and number.
const (
	maxReconcileCost = 16 << 20  // all responses of one reconciliation
	maxNamespaceCost = 2 << 20   // all reconciliations of a namespace, except one
	maxControlCost   = 512 << 10 // a probe, login or other request that returns no secret

	// Up to smallCost, a reconciliation never waits. Its request could time out, and lose a credential that is already issued.
	smallCost = 64 << 10

	elementCost = 32  // of an array element or object member
	objectCost  = 320 // of a map
)

// Spare workers also start when the operator or the API server is slow. So only maxLargeNamespaces at a time may have
// a reconciliation that exceeds largeCost.
const (
	largeCost          = 256 << 10
	maxLargeNamespaces = 16
)

var errTooLarge = errors.New("its responses are too large for the operator's memory: read fewer or smaller secrets in one resource")

type accountKey struct{}

// budgets tracks the responses that each Kubernetes namespace has in memory.
type budgets struct {
	mu              sync.Mutex
	namespaces      map[string]*namespaceBudget
	largeNamespaces int           // namespaces with large accounts
	freed           chan struct{} // closed and replaced when an account is released
}

type namespaceBudget struct {
	accounts      int
	cost          int
	exempt        *account // may exceed maxNamespaceCost, so that one reconciliation always makes progress
	largeAccounts int      // accounts above largeCost
}

// account is charged for the responses of one context. The mutex of budgets guards it.
type account struct {
	budgets   *budgets
	namespace *namespaceBudget
	limit     int
	cost      int
	shared    int // the part of cost that counts in namespace.cost
}

// WithBudget limits the responses that are read with the returned context. Until release is called, they also count
// against the Kubernetes namespace, whose large responses are read one reconciliation at a time.
func (p *Pool) WithBudget(ctx context.Context, namespace string) (limited context.Context, release func()) {
	b := p.budgets
	b.mu.Lock()
	defer b.mu.Unlock()

	n := b.namespaces[namespace]
	if n == nil {
		n = new(namespaceBudget)
		b.namespaces[namespace] = n
	}
	n.accounts++
	a := &account{budgets: b, namespace: n, limit: maxReconcileCost}

	return context.WithValue(ctx, accountKey{}, a), func() {
		b.mu.Lock()
		defer b.mu.Unlock()

		a.namespace = nil
		n.cost -= a.shared
		if n.exempt == a {
			n.exempt = nil
		}
		if a.cost > largeCost {
			b.countLarge(n, -1)
		}
		close(b.freed)
		b.freed = make(chan struct{})

		n.accounts--
		if n.accounts == 0 {
			delete(b.namespaces, namespace)
		}
	}
}

// countLarge changes the number of large accounts in n.
func (b *budgets) countLarge(n *namespaceBudget, delta int) {
	wasLarge := n.largeAccounts > 0
	n.largeAccounts += delta
	isLarge := n.largeAccounts > 0

	switch {
	case isLarge && !wasLarge:
		b.largeNamespaces++
	case wasLarge && !isLarge:
		b.largeNamespaces--
	}
}

// WithSmallResponses limits the responses of a request that returns no secret. Such a request never waits for a budget.
func WithSmallResponses(ctx context.Context) context.Context {
	return context.WithValue(ctx, accountKey{}, &account{budgets: new(budgets), limit: maxControlCost})
}

// charge adds cost to the account of ctx, if it has one. It waits while the namespace or the operator is over its budget.
func charge(ctx context.Context, cost int) error {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok {
		return nil
	}

	for {
		freed, err := a.tryCharge(cost)
		if err != nil {
			return err
		}
		if freed == nil {
			return nil
		}

		select {
		case <-freed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// tryCharge returns a channel if the caller must wait for it and try again.
func (a *account) tryCharge(cost int) (freed <-chan struct{}, err error) {
	a.budgets.mu.Lock()
	defer a.budgets.mu.Unlock()

	total := a.cost + cost
	if total > a.limit {
		return nil, errTooLarge
	}

	n := a.namespace
	becomesLarge := n != nil && a.cost <= largeCost && total > largeCost
	addsLargeNamespace := becomesLarge && n.largeAccounts == 0
	if addsLargeNamespace && a.budgets.largeNamespaces >= maxLargeNamespaces {
		return a.budgets.freed, nil
	}

	switch {
	case n == nil || n.exempt == a:
		// Only the account's own limit applies.
	case total <= smallCost || n.cost+cost <= maxNamespaceCost:
		n.cost += cost
		a.shared += cost
	case n.exempt == nil:
		// The namespace is over its budget. One account may go on, and its cost no longer counts against the others.
		n.exempt = a
		n.cost -= a.shared
		a.shared = 0
	default:
		return a.budgets.freed, nil
	}

	if becomesLarge {
		a.budgets.countLarge(n, 1)
	}
	a.cost += cost
	return nil, nil
}

// isExempt reports whether other reconciliations may be waiting for that of ctx. It must then not wait for them.
func isExempt(ctx context.Context) bool {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok {
		return false
	}

	a.budgets.mu.Lock()
	defer a.budgets.mu.Unlock()
	return a.namespace != nil && a.namespace.exempt == a
}

// costMeter estimates the memory of decoded JSON, which can be a hundred times its length.
type costMeter struct{ inString, escaped bool }

func (m *costMeter) measure(chunk []byte) int {
	cost := len(chunk)
	for _, c := range chunk {
		switch {
		case m.escaped:
			m.escaped = false
		case c == '"':
			m.inString = !m.inString
		case m.inString:
			m.escaped = c == '\\'
		case c == '{':
			cost += objectCost
		case c == ',' || c == '[':
			cost += elementCost
		}
	}
	return cost
}

// chargedReader charges for a response body as it is read.
type chargedReader struct {
	ctx   context.Context //nolint:containedctx // of the request
	body  io.Reader
	meter costMeter
	err   error // of a failed charge; later reads must not skip the lost bytes
}

func (r *chargedReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}

	n, err := r.body.Read(p)
	r.err = charge(r.ctx, r.meter.measure(p[:n]))
	if r.err != nil {
		return 0, r.err
	}
	return n, err
}
