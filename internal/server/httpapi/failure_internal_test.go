package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// commitFault fails the commits of one request, from number failFrom on.
type commitFault struct {
	failFrom int
	cause    error
	persists bool // the first of them is written anyway

	commits, written int
}

type commitFaultKey struct{}

// faultyStore applies the commitFault of a context, so background jobs are not affected.
type faultyStore struct {
	storage.Store
	mu sync.Mutex // a request may commit in several goroutines
}

func (s *faultyStore) Apply(ctx context.Context, b storage.Batch) error {
	f, ok := ctx.Value(commitFaultKey{}).(*commitFault)
	if !ok {
		return s.Store.Apply(ctx, b)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.commits++; f.commits < f.failFrom || f.commits == f.failFrom && f.persists {
		if err := s.Store.Apply(ctx, b); err != nil {
			return err
		}
		f.written++
	}
	if f.commits >= f.failFrom {
		return f.cause
	}
	return nil
}

// rotator is an engine that counts its changes to an external system.
type rotator struct{ changes *int }

func (r rotator) Routes() []engine.Route {
	store := func(ctx context.Context, req *engine.Request, key string) error {
		return req.Committer.Commit(ctx, func(_ context.Context, req *engine.Request) error {
			req.Storage.Put(key, []byte("x"))
			return nil
		})
	}
	return []engine.Route{
		{Path: "rotate", External: true, Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			if err := store(ctx, req, "pending"); err != nil {
				return nil, err
			}
			*r.changes++
			return nil, store(ctx, req, "password")
		}},
		{Path: "reset", External: true, Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			*r.changes++
			req.Storage.Put("result", []byte("x"))
			return nil, store(ctx, req, "password")
		}},
		{Path: "creds", Write: func(context.Context, *engine.Request) (*engine.Response, error) {
			lease := &engine.Lease{Renewable: true, Revoke: []byte("planned"), Completes: true}
			lease.Act = func(context.Context) error {
				*r.changes++
				lease.Revoke = []byte("created")
				return nil
			}
			return &engine.Response{Lease: lease}, nil
		}},
	}
}

func (r rotator) Revoke(context.Context, *engine.Request, []byte) error { return nil }

func (r rotator) RenewLease(_ context.Context, _ *engine.Request, l engine.Lease) (engine.Lease, error) {
	*r.changes++
	return l, nil
}

// Each commit of each request fails in each way. The response must match what has happened.
func TestErrorsReportPartialWork(t *testing.T) {
	unknown := fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, context.DeadlineExceeded)
	faults := []commitFault{{cause: context.DeadlineExceeded}, {cause: context.Canceled}, {cause: storage.ErrBusy}, {cause: storage.ErrNotLeader},
		{cause: storage.ErrClosed}, {cause: storage.ErrTooLarge}, {cause: storage.ErrConflict}, {cause: unknown}, {cause: unknown, persists: true}}
	for _, path := range []string{"secret/data/a", "sys/mounts/new", "rot/rotate", "rot/reset", "rot/creds", "limited rot/rotate", "sys/leases/renew/ROT",
		"sys/leases/revoke/DB", "sys/leases/revoke-prefix/db", "sys/leases/revoke-force/db"} {
		t.Run(path, func(t *testing.T) {
			for _, fault := range faults {
				for reached := true; reached; {
					fault.failFrom++
					synctest.Test(t, func(t *testing.T) { reached = checkFailure(t, path, fault) })
				}
				if fault.failFrom == 1 {
					t.Error("the request has no commit")
				}
			}
		})
	}
}

// checkFailure sends a request to a new server, and reports whether the request met the fault.
func checkFailure(t *testing.T, path string, fault commitFault) bool {
	accounts, changes := activetest.NewAccounts(), 0
	s := activetest.Start(t)
	s.Session.Close()
	s.Store = &faultyStore{Store: s.Store}
	s.Types = map[string]mount.Type{"db": accounts.MountType(), "rot": {Factory: func(engine.Env) (engine.Engine, error) { return rotator{&changes}, nil }}}
	s.Reopen()
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "sys/mounts/db", `{"type":"db"}`)
	s.Must(s.Root, engine.Update, "sys/mounts/rot", `{"type":"rot"}`)
	s.LeaseUser(s.Root, `{}`)
	id, _ := s.LeaseUser(s.Root, `{}`)
	path = strings.NewReplacer("DB", id, "ROT", s.Must(s.Root, engine.Update, "rot/creds", "").LeaseID).Replace(path)
	req := &gateway.Request{Operation: engine.Update, Token: s.Root, Body: []byte(`{"data":{},"type":"kv","sync":true}`)}
	var limited bool
	if req.Path, limited = strings.CutPrefix(path, "limited "); limited {
		req.Token, _ = s.Create(s.Root, "create", `{"num_uses":5}`)
	}
	users := accounts.ExistingUsers()
	changes = 0

	_, err := s.Session.Serve(context.WithValue(t.Context(), commitFaultKey{}, &fault), req)
	if err == nil {
		return fault.commits >= fault.failFrom
	}
	if errors.Is(err, storage.ErrNotLeader) { // a standby repeats it
		if fault.written > 0 {
			t.Errorf("commit %d: the request would be repeated after %d writes", fault.failFrom, fault.written)
		}
		return true
	}
	w := httptest.NewRecorder()
	(&Handler{node: new(node.Node), logger: hclog.NewNullLogger()}).respondError(w, "id", new(exchange).wrapServeError(err))
	text, changed := w.Body.String(), fault.written > 0 || changes > 0 || !slices.Equal(users, accounts.ExistingUsers())
	says := func(phrase string) bool { return strings.Contains(strings.ToLower(text), phrase) }
	_, explained := errors.AsType[*engine.Error](err)
	explained = explained && !says("the active node changed") && !says(`["too many clients are writing`) && !says("could not store the result")
	uncertain := errors.Is(fault.cause, storage.ErrUnknownOutcome)
	var wrong string
	switch {
	case (changed || uncertain) && says("nothing was"):
		wrong = "denies an effect"
	case fault.written > 0 && w.Header().Get(noRetryHeader) == "":
		wrong = "lets the CLI and the agent repeat the request"
	case explained:
	case fault.written > 0 && !fault.persists && !says(fmt.Sprintf("%d of its writes succeeded", fault.written)):
		wrong = "does not count the writes"
	case changed && !says("did not finish") && !says("may or may not"):
		wrong = "does not report an effect"
	case path == "secret/data/a" && !uncertain && fault.cause != storage.ErrConflict && !says("nothing was written"):
		wrong = "does not say that a single write had no effect"
	}
	if wrong != "" {
		t.Errorf("%v at commit %d, after %d writes: the response %s: %s", fault.cause, fault.failFrom, fault.written, wrong, text)
	}
	return fault.commits >= fault.failFrom
}
