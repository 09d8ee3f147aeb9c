package database

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// fakePlugin records the users that it creates and deletes. test/integration/plugins runs real plugins, but cannot make the store fail.
type fakePlugin struct {
	created func() // runs before NewUser returns
	calls   []string

	opened, updates atomic.Int32 // every update fails
}

func (p *fakePlugin) Find(context.Context, string, string) (string, error) { return "", nil }

func (p *fakePlugin) Open(string, string, func(context.Context, engine.PluginConn) error, string) engine.PluginInstance {
	p.opened.Add(1)
	return p
}

func (p *fakePlugin) Close() {}

func (p *fakePlugin) Call(_ context.Context, _ string, in, out any) error {
	switch in := in.(type) {
	case *pluginwire.NewUser:
		out.(*pluginwire.Text).Value = "alice"
		p.calls = append(p.calls, "create alice")
		p.created()
	case *pluginwire.UpdateUser:
		p.updates.Add(1)
		return &engine.PluginError{Text: "no such user", Responded: true}
	case *pluginwire.DeleteUser:
		p.calls = append(p.calls, "delete "+in.Username)
	}
	return nil
}

// mount starts a server whose connection db/config/c uses p.
func (p *fakePlugin) mount(t *testing.T) *activetest.Server {
	s := activetest.StartWith(t, map[string]mount.Type{"database": {Factory: func(env engine.Env) (engine.Engine, error) {
		env.Databases = p
		return Factory(env)
	}}})
	t.Cleanup(func() { s.Session.Close() })
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "sys/mounts/db", `{"type":"database"}`)
	s.Must(s.Root, engine.Update, "db/config/c", `{"plugin_name":"fake","allowed_roles":"*"}`)
	return s
}

func TestFailingFirstRotationOfPlugin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakePlugin{}
		s := p.mount(t)
		for range 2 { // Vault's client retries
			s.Fails(engine.Upstream, "no such user", s.Root, engine.Update, "db/static-roles/s", `{"db_name":"c","username":"typo","rotation_period":"1h"}`)
		}
		waitForUpdates := func(n int) {
			poll.Within(t, 24*time.Hour, func() error { // of the fake clock
				if got := int(p.updates.Load()); got < n {
					return fmt.Errorf("%d of %d updates", got, n)
				}
				return nil
			})
		}
		waitForUpdates(18) // automatic attempt 16 checks the login
		activetest.Settle()
		before := p.opened.Load()
		waitForUpdates(26)
		if logins := p.opened.Load() - before; logins > 8 { // each retry may reopen the idle pool
			t.Errorf("8 retries opened %d instances", logins)
		}
	})
}

func TestPluginUserIsDeletedIfItsNameCannotBeStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakePlugin{}
		s := p.mount(t)
		s.Must(s.Root, engine.Update, "db/roles/r", `{"db_name":"c"}`)
		s.Session.Close()
		faults := storagetest.NewFaults(s.Store, nil)
		s.Store = faults
		s.Reopen()
		activetest.Settle()

		p.created = func() { faults.FailNth(1, storagetest.NotPersisted) }
		s.Fails(engine.Unavailable, "could not be stored", s.Root, engine.Read, "db/creds/r", "")
		activetest.Settle()
		if got := fmt.Sprint(p.calls); got != "[create alice delete alice]" {
			t.Errorf("the plugin got %s", got)
		}
		for key := range activetest.Keys(t, s.Store) {
			if strings.Contains(key, "/lease/id/db/") {
				t.Errorf("%s is left", key)
			}
		}
	})
}

func TestPluginFormat(t *testing.T) {
	_, rest, _ := strings.Cut(string(must(os.ReadFile("../../../docs/format/database.md"))), "`TestPluginFormat`")
	_, rest, _ = strings.Cut(rest, "```json\n")
	vectors := strings.Split(rest, "\n")
	view := storage.Begin(storage.NewMem()).View(prefix)
	view.Put(connectionPrefix+"c", []byte(vectors[0]))
	c := must(loadConnection(t.Context(), view, "c"))
	settings := c.settings(c.Password)
	if got := fmt.Sprint(settings.Plugin.Version, " ", pluginConfigOf(settings)); got != "v0.7.0 map[host:cache password:p port:6379 username:admin]" {
		t.Errorf("the plugin gets %s", got)
	}
	unnamed := lent{Connection: "c", Role: "reader", Maker: "0b1f6c1e-5d0a-4c57-9a43-7f2f4f1f8e21", Until: 1795557055}
	for i, value := range []any{c, unnamed} {
		if got := string(must(json.Marshal(value))); got != vectors[i] {
			t.Errorf("got\n%s\nwant\n%s", got, vectors[i])
		}
	}
}
