package database

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

type (
	object = map[string]any
	ctx    = context.Context
)

const (
	plugin = "postgresql-database-plugin"
	create = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}";`
)

// mounted is an engine beside a database.
type mounted struct {
	*enginetest.Mounted
	t *testing.T
}

func (m *mounted) must(op engine.Operation, path string, body any) object {
	m.t.Helper()
	resp, err := m.Do(op, path, body)
	if err != nil {
		m.t.Fatalf("%s %s: %v", op, path, err)
	}
	return m.data(resp)
}

func (m *mounted) data(resp *engine.Response) (out object) {
	m.t.Helper()
	if resp == nil || resp.Data == nil {
		return nil
	}
	if err := json.Unmarshal([]byte(enginetest.JSON(m.t, resp)), &out); err != nil {
		m.t.Fatal(err)
	}
	return out
}

// fails wants the operation refused, with that kind of error and these words in it.
func (m *mounted) fails(op engine.Operation, path string, body any, kind engine.Kind, words string) {
	m.t.Helper()
	_, err := m.Do(op, path, body)
	if err == nil || engine.KindOf(err) != kind || !strings.Contains(err.Error(), words) {
		m.t.Errorf("%s %s: %v (kind %d), want %q (kind %d)", op, path, err, engine.KindOf(err), words, kind)
	}
}

// response is what the operation answers.
func (m *mounted) response(op engine.Operation, path string) *engine.Response {
	m.t.Helper()
	resp, err := m.Do(op, path, nil)
	if err != nil {
		m.t.Fatal(err)
	}
	return resp
}

const prefix = "mount/test/"

func (m *mounted) static(name string) *static {
	m.t.Helper()
	s, err := loadStatic(m.t.Context(), storage.Begin(m.Store).View(prefix), name)
	if err != nil || s == nil {
		m.t.Fatalf("static role %s: %v", name, err)
	}
	return s
}

func (m *mounted) connection(name string) *connection {
	m.t.Helper()
	c, err := loadConnection(m.t.Context(), storage.Begin(m.Store).View(prefix), name)
	if err != nil || c == nil {
		m.t.Fatalf("connection %s: %v", name, err)
	}
	return c
}

// backInTime has everything in the queue stand there for d longer.
func (m *mounted) backInTime(d time.Duration) {
	m.t.Helper()
	err := m.Committer().Commit(m.t.Context(), func(ctx ctx, req *engine.Request) error {
		for _, name := range must(req.Storage.List(ctx, staticPrefix, "", 0)) {
			s := must(loadStatic(ctx, req.Storage, name))
			if err := s.save(req, s.Next-int64(d.Seconds())); err != nil {
				return err
			}
		}
		for _, name := range must(req.Storage.List(ctx, connectionPrefix, "", 0)) {
			c := must(loadConnection(ctx, req.Storage, name))
			if c.Root.Pending == "" {
				continue
			}
			if err := c.later(req, time.Unix(c.Root.Next, 0).Add(-d)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		m.t.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
