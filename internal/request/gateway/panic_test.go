package gateway_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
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
