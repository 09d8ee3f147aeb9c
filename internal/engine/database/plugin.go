package database

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

// pluginServer is an instance of a plugin, initialized with the settings of one connection. It implements server.
type pluginServer struct {
	plugins  engine.DatabasePlugins
	settings dbms.Settings
	instance engine.PluginInstance
	returned atomic.Pointer[structpb.Struct] // the configuration that Initialize returned

	mu     sync.Mutex
	calls  int // in flight
	closed bool
}

func pluginKind(plugins engine.DatabasePlugins) kind {
	return kind{open: func(s dbms.Settings) (server, error) {
		if plugins == nil {
			return nil, fmt.Errorf("the plugin %q cannot run, because plugins are disabled on this server: set plugin_directory",
				s.Plugin.Name)
		}
		return openPlugin(plugins, s, false), nil
	}}
}

// openPlugin does no I/O. The plugin is initialized on the first call, which also logs in to the database if verify is set.
func openPlugin(plugins engine.DatabasePlugins, s dbms.Settings, verify bool) *pluginServer {
	p := &pluginServer{plugins: plugins, settings: s}
	p.instance = plugins.Open(s.Plugin.Name, s.Plugin.Version, func(ctx context.Context, conn engine.PluginConn) error {
		config, err := structpb.NewStruct(pluginConfigOf(s))
		if err != nil {
			return errors.New("the plugin's configuration cannot be encoded") // err may quote a value
		}

		in := &pluginwire.DatabaseConfig{Config: config, Verify: verify}
		var out pluginwire.DatabaseConfig
		if err := conn.Call(ctx, pluginwire.DatabaseInitialize, in, &out); err != nil {
			if e, ok := errors.AsType[*engine.PluginError](err); ok { // the host may log it
				return &engine.PluginError{Text: redact(e.Text, s), NotSent: e.NotSent, Responded: e.Responded}
			}
			return err
		}

		p.returned.Store(out.Config)
		return nil
	}, pluginwire.DatabaseClose)
	return p
}

// call returns the plugin's error as a redacted *dbms.Failure. Any call that was sent may have taken effect,
// because a plugin's error does not distinguish a refusal from a lost connection.
func (p *pluginServer) call(ctx context.Context, method string, in, out any, password dbms.Secret) error {
	p.update(func() { p.calls++ })
	defer p.update(func() { p.calls-- })

	err := p.instance.Call(ctx, method, in, out)
	if err == nil {
		return nil
	}

	f := &dbms.Failure{Text: redact(err.Error(), p.settings, string(password)), Doubt: true}
	if e, ok := errors.AsType[*engine.PluginError](err); ok {
		setupErr, _ := errors.AsType[*engine.PluginError](e.Err)
		f.NotStarted = e.NotSent
		f.Doubt = !e.NotSent
		f.Rejected = e.Responded && !e.NotSent
		f.Login = e.NotSent && setupErr != nil && setupErr.Responded // the plugin rejected Initialize
	}
	return f
}

// start starts and initializes the plugin, unless it is running.
func (p *pluginServer) start(ctx context.Context) error {
	return p.call(ctx, pluginwire.DatabaseType, &pluginwire.Empty{}, &pluginwire.Text{}, "")
}

// login initializes a new instance as user. Any error from the plugin counts as a refusal.
func (p *pluginServer) login(ctx context.Context, user, password string) error {
	s := p.settings
	s.Username, s.Password = user, dbms.Secret(password)
	probe := openPlugin(p.plugins, s, true)
	defer probe.Close()
	return probe.start(ctx)
}

// Run sets the password or expiration in v. Without a username, it only logs in.
func (p *pluginServer) Run(ctx context.Context, statements []string, v dbms.Values) error {
	in := &pluginwire.UpdateUser{Username: v.Name}
	commands := &pluginwire.Statements{Commands: statements}
	switch {
	case v.Name == "":
		return p.login(ctx, p.settings.Username, string(p.settings.Password))
	case v.Password != "":
		in.Password = &pluginwire.ChangePassword{Password: string(v.Password), Statements: commands}
	default:
		in.Expiration = &pluginwire.ChangeExpiration{Expiration: timestamppb.New(v.Expiration), Statements: commands}
	}
	return p.call(ctx, pluginwire.DatabaseUpdateUser, in, &pluginwire.Empty{}, v.Password)
}

// newUser creates a user for the role r, and returns the name that the plugin has chosen.
func (p *pluginServer) newUser(ctx context.Context, r *role, displayName string, v dbms.Values) (string, error) {
	var name pluginwire.Text
	err := p.call(ctx, pluginwire.DatabaseNewUser, &pluginwire.NewUser{
		Names:      &pluginwire.UsernameConfig{DisplayName: plain(displayName), RoleName: plain(r.name)},
		Password:   string(v.Password),
		Expiration: timestamppb.New(v.Expiration),
		Creation:   &pluginwire.Statements{Commands: r.Creation},
		Rollback:   &pluginwire.Statements{Commands: r.Rollback},
	}, &name, v.Password)
	if err != nil {
		return name.Value, err
	}
	if name.Value == "" {
		return "", &dbms.Failure{Text: "the plugin returned no username", Doubt: true}
	}
	return name.Value, nil
}

// Drop deletes a user. The plugin does not say whether it existed.
func (p *pluginServer) Drop(ctx context.Context, statements []string, name string) (found bool, err error) {
	in := &pluginwire.DeleteUser{Username: name, Statements: &pluginwire.Statements{Commands: statements}}
	return true, p.call(ctx, pluginwire.DatabaseDeleteUser, in, &pluginwire.Empty{}, "")
}

// Close drops the instance once its calls have returned, including those that still wait for it to start.
func (p *pluginServer) Close() { p.update(func() { p.closed = true }) }

// update runs change under the lock, and closes the instance if it is no longer needed.
func (p *pluginServer) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	change()
	if p.closed && p.calls == 0 {
		p.instance.Close()
	}
}
