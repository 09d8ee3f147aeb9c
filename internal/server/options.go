package server

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/settings/telemetry"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// Options are the flags of the server command.
type Options struct {
	ConfigPaths []string     // files or directories
	Log         logs.Options // overrides configuration and environment; empty fields do not

	Dev              bool // in memory, one node, unsealed
	DevRootTokenID   string
	DevListenAddress string
	DevNoStoreToken  bool // leave the CLI's token file alone
	DevNoKV          bool // mount nothing at secret/
	DevKV1           bool // mount KV version 1 there
	DevPluginDir     string
	CombineLogs      bool // the log goes to standard output, as the banner does
	DevTLS           bool
	DevTLSCertDir    string // where -dev-tls writes its files; Config makes a temporary one when empty
	DevTLSSANs       []string
	DevClusterJSON   string // file that describes the development server to test tools
	PprofDumpDir     string
	Trial            *bool // nil: not set

	ignored []string // warnings about flags that have no effect
}

const serverUsage = `Usage: strongroom server [options]

  Starts a server from a configuration. The server then waits to be initialized and unsealed:

      $ strongroom server -config=/etc/strongroom/

  With -dev, it starts an unsealed in-memory server for development, and prints its root token:

      $ strongroom server -dev -dev-root-token-id=root

Options:

`

// ParseOptions reads the arguments after "server" and the documented VAULT_DEV_… variables. With -h it writes the usage to help and
// returns flag.ErrHelp.
func ParseOptions(args []string, help io.Writer) (Options, error) {
	o := Options{DevListenAddress: defaultAddress}
	if id := os.Getenv("VAULT_DEV_ROOT_TOKEN_ID"); id != "" {
		o.DevRootTokenID = id
	}
	if addr := os.Getenv("VAULT_DEV_LISTEN_ADDRESS"); addr != "" {
		o.DevListenAddress = addr
	}
	flags := o.flags()
	o.acceptClientFlags(flags)
	if err := spelling.ParseFlags(flags, args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			fmt.Fprint(help, serverUsage)
			flags = o.flags() // without the client flags
			flags.SetOutput(help)
			flags.PrintDefaults()
			return Options{}, err
		}
		return Options{}, fmt.Errorf("%w; \"server -h\" lists the options", err)
	}
	if err := checkRefused(flags); err != nil {
		return Options{}, err
	}
	if flags.NArg() > 0 {
		return Options{}, fmt.Errorf("unexpected argument %q: specify the configuration with -config=PATH", flags.Arg(0))
	}
	o.Dev = o.Dev || o.DevTLS
	if !o.Dev && len(o.ConfigPaths) == 0 {
		return Options{}, errors.New("no configuration: specify a file or directory with -config=PATH, or start a development server with -dev")
	}
	if o.Dev {
		var err error
		if o.DevListenAddress, err = settings.ParseHostPort(o.DevListenAddress); err != nil {
			return Options{}, fmt.Errorf("-dev-listen-address: %w", err)
		}
	}
	return o, nil
}

// flags binds o's fields to their names on the command line.
func (o *Options) flags() *flag.FlagSet {
	flags := flag.NewFlagSet("server", flag.ContinueOnError)
	flags.SetOutput(io.Discard) // the error goes to the caller alone
	repeated := func(to *[]string) func(string) error {
		return func(s string) error { *to = append(*to, s); return nil }
	}
	flags.Func("config", "`path` of a configuration file, or of a directory of *.hcl and *.json files; may be repeated", repeated(&o.ConfigPaths))
	o.Log.Flags(flags)
	flags.BoolVar(&o.CombineLogs, "combine-logs", false, "write the log to standard output, together with the startup information")
	flags.BoolFunc("trial", "run as a test copy that takes no backups and contacts no external system, like trial = true", func(value string) error {
		trial, err := strconv.ParseBool(value)
		if o.Trial == nil || trial { // true takes precedence, as in the files
			o.Trial = &trial
		}
		return err
	})
	flags.BoolVar(&o.Dev, "dev", false, "run in memory, unsealed, for development only")
	flags.StringVar(&o.DevRootTokenID, "dev-root-token-id", o.DevRootTokenID, "root `token` of the development server (VAULT_DEV_ROOT_TOKEN_ID)")
	flags.StringVar(&o.DevListenAddress, "dev-listen-address", o.DevListenAddress, "`host:port` of the development server (VAULT_DEV_LISTEN_ADDRESS)")
	flags.BoolVar(&o.DevNoStoreToken, "dev-no-store-token", false, "do not write the development root token to the CLI's token file")
	flags.BoolVar(&o.DevNoKV, "dev-no-kv", false, "do not enable a KV engine at secret/")
	flags.BoolVar(&o.DevKV1, "dev-kv-v1", false, "enable version 1 of the KV engine at secret/, not version 2")
	flags.StringVar(&o.DevPluginDir, "dev-plugin-dir", "", "with -dev, the plugin `directory`; every executable file in it is registered under its file name")
	flags.BoolVar(&o.DevTLS, "dev-tls", false, "like -dev, but serve TLS; the certificate and its CA are generated at startup")
	flags.StringVar(&o.DevTLSCertDir, "dev-tls-cert-dir", "", "`directory` for the certificates of -dev-tls; defaults to a temporary directory")
	flags.Func("dev-tls-san", "additional DNS `name` or IP address for the -dev-tls certificate; may be repeated", repeated(&o.DevTLSSANs))
	flags.StringVar(&o.DevClusterJSON, "dev-cluster-json", "", "write the address, CA file and root token of the development server to this `file`")
	flags.StringVar(&o.PprofDumpDir, "pprof-dump-dir", "", "write Go's memory and goroutine profiles to this `directory` once the server has started")
	flags.Bool("exit-on-core-shutdown", false, "accepted for compatibility: the process always exits when its server stops")
	flags.Func("experiment", "`name` of an experiment; accepted for compatibility and ignored", func(name string) error {
		o.ignored = append(o.ignored, fmt.Sprintf("-experiment=%s has no effect: this server has no experiments", name))
		return nil
	})
	for name, why := range refusedFlags() {
		flags.Bool(name, false, "refused: "+why)
	}
	return flags
}

// refusedFlags are flags of Vault's with the reason why this server does not take them.
func refusedFlags() map[string]string {
	return map[string]string{
		"recovery": "recovery mode is not supported in this release",
	}
}

// checkRefused is an error when one of them was given.
func checkRefused(flags *flag.FlagSet) (err error) {
	flags.Visit(func(f *flag.Flag) {
		if why, refused := refusedFlags()[f.Name]; refused {
			err = errors.Join(err, fmt.Errorf("-%s: %s", f.Name, why))
		}
	})
	return err
}

// Config is the configuration these options ask for, with the warnings LoadConfig gives. With -dev-tls it writes the certificates, and
// sets DevTLSCertDir to where.
func (o *Options) Config() (c *Config, warnings []string, err error) {
	if o.Dev {
		c, warnings, err = o.devConfig()
	} else {
		c, warnings, err = LoadConfig(o.ConfigPaths...)
	}
	if err != nil {
		return nil, warnings, err
	}
	c.Log = o.Log.Or(c.Log)
	if o.Trial != nil && !c.isTrial() { // if the flag and the file disagree, a trial is the safe choice
		c.Trial = o.Trial
	}
	if o.DevPluginDir != "" && !o.Dev {
		warnings = append(warnings, "-dev-plugin-dir has no effect without -dev")
	}
	if o.DevClusterJSON != "" && !o.Dev {
		warnings = append(warnings, "-dev-cluster-json has no effect without -dev")
	}
	return c, append(warnings, o.ignored...), nil
}

// devConfig is a listener and memory. Files given besides may set anything else; container images pass a directory, mostly empty, whatever the mode.
func (o *Options) devConfig() (*Config, []string, error) {
	l := newListener()
	l.Address, l.at = o.DevListenAddress, settings.Position{File: "-dev-listen-address"}
	l.TLS.Disable = !o.DevTLS
	if o.DevTLS {
		if err := o.devCertificates(&l.TLS); err != nil {
			return nil, nil, fmt.Errorf("-dev-tls: %w", err)
		}
	}
	c := &Config{Listeners: []Listener{l}, Telemetry: metrics.Options{Retention: telemetry.DefaultRetention}, UI: true, DisableMlock: true, Audit: Audit{AllowAPI: true}}
	d := new(decoder)
	err := settings.Load(o.ConfigPaths, func(b *settings.Block) error { return d.Decode(b, d.root(c)) })
	if err != nil && !errors.Is(err, settings.ErrEmpty) {
		return nil, d.Warnings, err
	}
	if c.Storage.Type != "" {
		d.Warnf("the storage block at %s has no effect: -dev keeps everything in memory", c.Storage.at)
	}
	if o.DevPluginDir != "" {
		d.plugins.Directory = o.DevPluginDir
	}
	c.Storage = Storage{Type: "inmem", MaxEntrySize: defaultMaxEntry}
	return c, d.Warnings, d.finish(c)
}
