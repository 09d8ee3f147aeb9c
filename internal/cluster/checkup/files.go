package checkup

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const (
	// The first pass is early, because a restart forgets the damage that the node has seen.
	firstVerification = 5 * time.Second
	verifyInterval    = 12 * time.Hour
	verifyRetry       = time.Minute

	// verifyWait is how long a report waits for a pass. It starts none if the last one took longer, unless that one is verifyReuse old.
	verifyWait  = 5 * time.Second
	verifyReuse = time.Hour
)

var errNoFiles = errors.New("its data directory is incomplete")

// verifier has the store read and check its files in the background.
type verifier struct {
	verify   func(context.Context) error
	requests chan chan struct{} // each is closed after a pass
	last     atomic.Pointer[pass]
}

type pass struct {
	ended time.Time
	took  time.Duration
	err   error // why it could not check
}

func newVerifier(verify func(context.Context) error) *verifier {
	return &verifier{verify: verify, requests: make(chan chan struct{})}
}

func (v *verifier) run(ctx context.Context) {
	pause := firstVerification
	for {
		done := make(chan struct{}) // nobody waits for it, unless a request replaces it
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		case done = <-v.requests:
		}

		began := time.Now()
		err := v.verify(ctx)
		v.last.Store(&pass{ended: time.Now(), took: time.Since(began), err: err})
		close(done)

		pause = verifyInterval
		if err != nil {
			pause = verifyRetry
		}
	}
}

// result returns the latest pass, or nil. It first starts one if there is no result, or if fresh is set and that is cheap.
func (v *verifier) result(ctx context.Context, fresh bool) *pass {
	if last := v.last.Load(); last != nil && last.err == nil {
		isCostly := last.took > verifyWait && time.Since(last.ended) < verifyReuse
		if !fresh || isCostly {
			return last
		}
	}

	ctx, cancel := context.WithTimeout(ctx, verifyWait)
	defer cancel()

	done := make(chan struct{})
	select {
	case v.requests <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
	return v.last.Load()
}

// RunVerifier verifies this node's files until ctx is done.
func (c *Collector) RunVerifier(ctx context.Context) { c.verifier.run(ctx) }

func (c *Collector) verifyFiles(ctx context.Context) error {
	if c.Files.Dir == "" {
		return nil
	}

	m := c.Node.Member()
	if m == nil || !raftstore.Present(c.Files.RaftDir()) { // a repair would write below a volume that was unmounted
		return errNoFiles
	}
	return m.Store.Verify(ctx)
}

func (c *Collector) checkFiles(ctx context.Context, m *member.Member, fresh bool) doctor.Files {
	dir, err := filepath.Abs(c.Files.Path())
	if err != nil {
		return doctor.Files{Unverified: err.Error()}
	}

	files := doctor.Files{Dir: dir, Forbidden: c.findForbiddenFile(checkAccess)}
	switch last := c.verifier.result(ctx, fresh); {
	case last == nil:
		files.Unverified = "the first pass is still running"
	case last.err != nil:
		files.Unverified = last.err.Error()
	default:
		files.Age = time.Since(last.ended)
	}

	if _, err := c.Files.LoadIdentity(); err != nil {
		files.Damage = err.Error()
	}
	if err := m.Store.Damage(); err != nil {
		files.Damage = err.Error()
	}
	if repair := m.Store.LastRepair(); repair != nil {
		files.Repaired, files.RepairAge = repair.Damage.Error(), time.Since(repair.At)
	}
	return files
}
