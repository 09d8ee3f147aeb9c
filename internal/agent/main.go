package agent

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/render"
	"github.com/strongroom/strongroom/internal/base/systemd"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// program holds what differs between the agent and the proxy.
type program struct{ name, description string }

var help = `Usage: vault %s -config=PATH [options]

%s
  While the server is unreachable, files are kept and processes keep running. SIGHUP reloads the configuration.
  See docs/guides/agent.md and docs/reference/agent.md.

Options:

`

// Main runs the agent until ctx is done, and returns the exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	const description = `  Logs in, renews the token, and writes secrets to files or to the environment of a process.

    $ vault agent -config=agent.hcl
`
	return run(ctx, program{"agent", description}, args, stdout, stderr)
}

// Proxy runs the proxy until ctx is done, and returns the exit code.
func Proxy(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	const description = `  Forwards requests to the server, adds the auto-auth token to them, and caches tokens and leased secrets.

    $ vault proxy -config=proxy.hcl
`
	return run(ctx, program{"proxy", description}, args, stdout, stderr)
}

type options struct {
	program
	paths []string
	flags map[string]string
	log   logs.Options

	headers  http.Header // sent with every request to the server
	warnings []string
}

// parse parses the arguments. The connection flags are the same as for all other commands.
func parse(p program, args []string, out io.Writer) (*options, error) {
	o := &options{program: p, flags: map[string]string{}, headers: http.Header{}}
	flags := flag.NewFlagSet(p.name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)

	const configUsage = "`path` of a configuration file, or of a directory of *.hcl and *.json files; may be repeated"
	flags.Func("config", configUsage, func(s string) error {
		o.paths = append(o.paths, s)
		return nil
	})

	stringFlag := func(name, key, usage string) {
		flags.Func(name, usage, func(s string) error {
			o.flags[key] = s
			return nil
		})
	}
	stringFlag("address", "address", "`URL` of the server (VAULT_ADDR)")
	stringFlag("namespace", "namespace", "`namespace` to use (VAULT_NAMESPACE)")
	stringFlag("ns", "namespace", "short for -namespace")
	stringFlag("ca-cert", "ca_cert", "PEM `file` with the CA that signed the server's certificate (VAULT_CACERT)")
	stringFlag("ca-path", "ca_path", "`directory` of PEM files with CA certificates (VAULT_CAPATH)")
	stringFlag("client-cert", "client_cert", "PEM `file` with the client certificate for TLS (VAULT_CLIENT_CERT)")
	stringFlag("client-key", "client_key", "PEM `file` with the private key of the client certificate (VAULT_CLIENT_KEY)")
	stringFlag("tls-server-name", "tls_server_name", "host `name` to expect in the server's certificate (VAULT_TLS_SERVER_NAME)")

	boolFlag := func(name, key, usage string) {
		flags.BoolFunc(name, usage, func(s string) error {
			o.flags[key] = s
			return nil
		})
	}
	boolFlag("tls-skip-verify", "tls_skip_verify", "do not verify the server's certificate (VAULT_SKIP_VERIFY)")
	boolFlag("disable-redirects", "disable_redirects", "do not follow redirects (VAULT_DISABLE_REDIRECTS)")
	stringFlag("wrap-ttl", "wrap_ttl", "wrap the auto-auth token for this `duration`, like wrap_ttl in the method block")
	boolFlag("exit-after-auth", "exit_after_auth", "exit when every sink has a token and every template is rendered")

	o.requestFlags(flags)
	o.log.Flags(flags)

	err := spelling.ParseFlags(flags, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(out, help, p.name, p.description)
		flags.SetOutput(out)
		flags.PrintDefaults()
		return nil, err
	}
	if err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q: specify the configuration with -config=PATH", flags.Arg(0))
	}
	return o, nil
}

func (o *options) load() (*config.Config, []string, error) {
	c, warnings, err := config.Load(o.paths, o.flags)
	if err != nil {
		return c, warnings, err
	}
	if o.name == "proxy" {
		if err := checkProxyConfig(c); err != nil {
			return c, warnings, err
		}
	}

	c.Server.Headers = o.headers
	c.Log = o.log.Or(c.Log).Or(logs.Options{Level: "info", Format: "standard"})
	return c, append(warnings, o.warnings...), nil
}

func checkProxyConfig(c *config.Config) error {
	switch {
	case len(c.Files)+len(c.Env) > 0 || c.Exec != nil:
		return errors.New("the proxy does not support templates: use vault agent instead")
	case len(c.Listeners) == 0:
		return errors.New("no listener is configured: add listener \"tcp\" { address = \"127.0.0.1:8100\" tls_disable = true }")
	}
	return nil
}

func run(ctx context.Context, p program, args []string, stdout, stderr io.Writer) int {
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP) // do this first: until this call, SIGHUP kills the process
	defer signal.Stop(hangup)

	// A closed log pipe must not kill the agent. Use signal.Notify, because child processes would inherit the effect of signal.Ignore.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	o, err := parse(p, args, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		return p.reportStartFailure(stderr, err)
	}

	c, warnings, err := o.load()
	if err != nil {
		return p.reportStartFailure(stderr, err)
	}

	logger, closeLog, err := logs.New(c.Log, p.name+".log", bestEffort{stderr})
	if err != nil {
		return p.reportExit(stderr, err)
	}
	defer closeLog() //nolint:errcheck // there is no log left to report the error to
	for _, warning := range warnings {
		logger.Warn(warning)
	}

	removePID, err := writePID(c.PIDFile)
	if err != nil {
		return p.reportExit(stderr, err)
	}
	defer removePID()

	err = o.runWithReload(ctx, c, hangup, logger)
	return p.reportExit(stderr, err)
}

// reportStartFailure prints err and returns the exit code.
func (p program) reportStartFailure(stderr io.Writer, err error) int {
	fmt.Fprintf(stderr, "The %s cannot start: %v\n", p.name, err)
	return 1
}

// reportExit prints err, unless it is nil or the child process's exit status. It returns the exit code.
func (p program) reportExit(stderr io.Writer, err error) int {
	if err != nil && !errors.As(err, new(exitError)) {
		fmt.Fprintf(stderr, "The %s stopped: %v\n", p.name, err)
	}
	return exitCode(err)
}

// bestEffort is a writer that ignores write errors, so that the log file still gets its lines when standard error is closed.
type bestEffort struct{ io.Writer }

func (w bestEffort) Write(line []byte) (int, error) {
	_, _ = w.Writer.Write(line)
	return len(line), nil
}

// runWithReload runs the agent, and replaces it with a newly configured one on each SIGHUP. If the agent supervises a process,
// SIGHUP is forwarded to that process instead.
func (o *options) runWithReload(ctx context.Context, c *config.Config, hangup <-chan os.Signal, logger hclog.Logger) error {
	stopping := sync.OnceFunc(func() { systemd.Stopping(logger) })
	defer stopping()
	defer context.AfterFunc(ctx, stopping)() // a supervised process can take long to exit

	a := &Agent{}
	for {
		agentCtx, cancel := context.WithCancel(ctx)
		next, err := newAgent(agentCtx, o.name, c, a, logger)
		if err != nil {
			cancel()
			canRollBack := a.config != nil && c != a.config
			if !canRollBack {
				a.revokeLeases()
				return err
			}

			// Some configuration errors, such as a port that is in use, appear only when the new agent is created.
			c = a.config
			logger.SetLevel(hclog.LevelFromString(c.Log.Level))
			logger.Error("failed to apply the new configuration: keeping the previous one", "error", err)
			continue
		}

		a = next
		systemd.Ready(logger) // before awaitReload can report the next reload

		runCtx, stop := context.WithCancel(agentCtx)
		changed := make(chan *config.Config, 1)
		go func() {
			if c := o.awaitReload(agentCtx, hangup, logger); c != nil {
				changed <- c
				stop()
			}
		}()

		err = a.run(runCtx)
		cancel()
		if a.store != nil {
			a.store.Close()
		}

		reloading := len(changed) > 0 && err == nil && ctx.Err() == nil
		if !reloading {
			a.revokeLeases()
			return err
		}
		c = <-changed // a reload revokes nothing: the new Agent takes over the token and the leases
	}
}

// awaitReload waits for SIGHUP and returns the reloaded configuration. It logs and ignores an invalid configuration. It
// returns nil when ctx is done.
func (o *options) awaitReload(ctx context.Context, hangup <-chan os.Signal, logger hclog.Logger) *config.Config {
	for {
		select {
		case <-hangup:
		case <-ctx.Done():
			return nil
		}

		systemd.Reloading(logger)
		c, warnings, err := o.reload()
		if err != nil {
			logger.Error("the reloaded configuration is invalid: keeping the previous one", "error", err)
			systemd.Ready(logger)
			continue
		}

		for _, warning := range warnings {
			logger.Warn(warning)
		}
		logger.SetLevel(hclog.LevelFromString(c.Log.Level))
		logger.Info("reloaded the configuration")
		return c
	}
}

// reload is like load, but also checks the templates, so that a broken one does not interrupt the running agent.
func (o *options) reload() (*config.Config, []string, error) {
	c, warnings, err := o.load()
	if err != nil {
		return nil, nil, err
	}
	return c, warnings, render.Check(c)
}
