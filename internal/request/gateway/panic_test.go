package gateway_test

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

// panicking is an engine whose handler writes, and then panics.
type panicking struct{}

func (panicking) Routes() []engine.Route {
	handler := func(_ context.Context, req *engine.Request) (*engine.Response, error) {
		req.Storage.Put("half-written", []byte("x"))
		panic("a secret")
	}
	return []engine.Route{{Path: "x", Read: handler, Write: handler}}
}

func TestPanicIsLoggedAndRecorded(t *testing.T) {
	s, c := activetest.StartAudited(t)
	var log bytes.Buffer
	config := s.Config()
	config.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Error})
	config.Types["panicking"] = mount.Type{Factory: func(engine.Env) (engine.Engine, error) { return panicking{}, nil }}
	s.Session.Close()
	s.Session = s.Open(config)
	s.Must(s.Root, engine.Update, "sys/mounts/p", `{"type":"panicking"}`)
	for _, op := range []engine.Operation{engine.Read, engine.Update} {
		c.DrainRecords()
		log.Reset()
		s.Fails(engine.Internal, "internal error", s.Root, op, "p/x", "")
		if got := log.String(); !strings.Contains(got, "[ERROR]") || !strings.Contains(got, "panic_test.go") || strings.Contains(got, "a secret") {
			t.Errorf("%s: logged %q", op, got)
		}
		if got := records(t, c.DrainRecords()); len(got) != 2 || !strings.HasPrefix(got[1].Error, "internal error") {
			t.Errorf("%s: recorded %+v", op, got)
		}
	}
	if strings.Contains(dump(t, s.Store), "half-written") {
		t.Error("the handler's write was committed")
	}
}

// panicsLater is an engine whose first revocation and first background task panic.
type panicsLater struct{ revocations, tasks atomic.Int64 }

func (*panicsLater) Routes() []engine.Route {
	return []engine.Route{{Path: "x", Write: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
		req.Work.Add(time.Now().Unix(), "task")
		return &engine.Response{Lease: &engine.Lease{TTL: time.Second, Revoke: []byte("{}")}}, nil
	}}}
}

func (e *panicsLater) Revoke(context.Context, *engine.Request, []byte) error {
	if e.revocations.Add(1) == 1 {
		panic("malformed response")
	}
	return nil
}

func (e *panicsLater) Work(context.Context, engine.Committer, int64, string) error {
	if e.tasks.Add(1) == 1 {
		panic("malformed response")
	}
	return nil
}

func TestBackgroundPanicIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &panicsLater{}
		s := activetest.Start(t)
		s.Session.Close()
		s.Types = map[string]mount.Type{"p": {Factory: func(engine.Env) (engine.Engine, error) { return e, nil }}}
		s.Reopen()
		defer s.Session.Close()
		s.Must(s.Root, engine.Update, "sys/mounts/p", `{"type":"p"}`)

		s.Must(s.Root, engine.Update, "p/x", "")
		time.Sleep(3 * time.Minute)
		if e.revocations.Load() != 2 || e.tasks.Load() != 2 {
			t.Errorf("%d revocations and %d tasks, want 2 of each", e.revocations.Load(), e.tasks.Load())
		}
	})
}
