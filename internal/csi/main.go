// Package csi implements `vault csi-provider` and `vault csi-driver`, which deliver secrets to pods as volumes.
package csi

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"

	"github.com/strongroom/strongroom/internal/csi/driver"
	"github.com/strongroom/strongroom/internal/csi/provider"
	"github.com/strongroom/strongroom/internal/csi/socket"
	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

// Process holds the version and output streams of the running binary.
type Process struct {
	Version        string
	Stdout, Stderr io.Writer
}

// options holds the flags that both commands share.
type options struct {
	spec    volume.Spec
	log     logs.Options
	health  string
	version bool
}

func (o *options) flags(f *flag.FlagSet) {
	s := &o.spec.Server
	stringFlag := func(into *string, name, variable, fallback, usage string) {
		f.StringVar(into, name, cmp.Or(os.Getenv(variable), fallback), usage+" ("+variable+")")
	}

	stringFlag(&s.Address, "vault-addr", "VAULT_ADDR", "https://127.0.0.1:8200", "`URL` of the server")
	stringFlag(&s.Namespace, "vault-namespace", "VAULT_NAMESPACE", "", "`namespace` to use")
	stringFlag(&s.CACert, "vault-tls-ca-cert", "VAULT_CACERT", "", "PEM `file` with the CA that signed the server's certificate")
	stringFlag(&s.CAPath, "vault-tls-ca-directory", "VAULT_CAPATH", "", "`directory` of PEM files with CA certificates")
	stringFlag(&s.ServerName, "vault-tls-server-name", "VAULT_TLS_SERVER_NAME", "", "host `name` to expect in the server's certificate")
	stringFlag(&s.ClientCert, "vault-tls-client-cert", "VAULT_CLIENT_CERT", "", "PEM `file` with the client certificate for TLS")
	stringFlag(&s.ClientKey, "vault-tls-client-key", "VAULT_CLIENT_KEY", "", "PEM `file` with the private key of the client certificate")
	skip, _ := strconv.ParseBool(os.Getenv("VAULT_SKIP_VERIFY"))
	f.BoolVar(&s.SkipVerify, "vault-tls-skip-verify", skip, "do not verify the server's certificate (VAULT_SKIP_VERIFY)")

	f.StringVar(&o.spec.Mount, "vault-mount", "kubernetes", "`path` of the auth method that pods log in with")
	f.StringVar(&o.health, "health-addr", ":8080", "`address` on which to serve GET /health/ready; an empty address disables the endpoint")

	f.BoolFunc("debug", "the same as -log-level=debug", func(value string) error {
		on, err := strconv.ParseBool(value)
		if on {
			o.log.Level = "debug"
		}
		return err
	})
	f.BoolVar(&o.version, "version", false, "print the version and exit")
	o.log.Flags(f)
}

// program describes one of the two commands, csi-provider or csi-driver.
type program struct {
	name, help string
	addFlags   func(f *flag.FlagSet)
	run        func(ctx context.Context, o *options, version string, logger hclog.Logger) error
}

// main parses the command line and runs the command until ctx is done. It returns the exit code.
func (p program) main(ctx context.Context, args []string, process Process) int {
	if err := p.parseAndRun(ctx, args, process); err != nil {
		fmt.Fprintf(process.Stderr, "%s stopped: %v\n", p.name, err)
		return 1
	}
	return 0
}

func (p program) parseAndRun(ctx context.Context, args []string, process Process) error {
	o := &options{}
	f := flag.NewFlagSet(p.name, flag.ContinueOnError)
	f.SetOutput(io.Discard) // main prints the error
	o.flags(f)
	p.addFlags(f)

	err := spelling.ParseFlags(f, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(process.Stdout, p.help)
		f.SetOutput(process.Stdout)
		f.PrintDefaults()
		return nil
	}
	if err != nil {
		return err
	}

	if o.version {
		fmt.Fprintln(process.Stdout, process.Version)
		return nil
	}
	if f.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q: this command takes only flags", f.Arg(0))
	}

	o.spec.Mount = "auth/" + strings.TrimPrefix(strings.Trim(o.spec.Mount, "/"), "auth/")
	fromEnv := logs.Options{Level: os.Getenv("VAULT_LOG_LEVEL"), Format: os.Getenv("VAULT_LOG_FORMAT")}
	o.log = o.log.Or(fromEnv).Or(logs.Options{Level: "info"})
	return p.start(ctx, o, process)
}

func (p program) start(ctx context.Context, o *options, process Process) error {
	logger, closeLog, err := logs.New(o.log, p.name+".log", process.Stderr)
	if err != nil {
		return err
	}
	defer closeLog() //nolint:errcheck // there is no log left to report the error to

	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(50) // this process runs on every node, so saving memory matters more than saving CPU time
	}

	logger.Info("starting", "program", p.name, "version", process.Version, "server", o.spec.Server.Address)
	return p.run(ctx, o, process.Version, logger)
}

// Provider runs the provider for the Secrets Store CSI driver until ctx is done, and returns the exit code.
func Provider(ctx context.Context, args []string, process Process) int {
	var endpoint, secret string
	var cacheSize int
	return program{
		name: "csi-provider",
		help: `Usage: vault csi-provider [options]

  Supplies secrets to the Secrets Store CSI driver, as the provider "vault" in a SecretProviderClass. The Helm chart runs this command on each node.
  See docs/guides/workloads.md.

    $ vault csi-provider -endpoint=/provider/vault.sock -vault-addr=https://vault.vault.svc:8200

Options:

`,
		addFlags: func(f *flag.FlagSet) {
			f.StringVar(&endpoint, "endpoint", "/tmp/vault.sock", "`path` of the socket that the driver connects to")
			f.StringVar(&secret, "hmac-secret-name", "vault-csi-provider-hmac-key",
				"`name` of the Secret with the HMAC key used to compute file versions; the Secret is created if missing")
			f.IntVar(&cacheSize, "cache-size", 1000,
				"maximum `number` of volumes whose logins are cached; with 0, the provider logs in for every request")
		},
		run: func(ctx context.Context, o *options, version string, logger hclog.Logger) error {
			client, err := kube.InCluster(kube.InPod())
			if err != nil {
				logger.Warn("the provider cannot create service account tokens, so the CSI driver must send them with each mount request",
					"reason", err)
			}

			p := provider.New(provider.Options{
				Defaults:   o.spec,
				Version:    version,
				Kube:       client,
				MaxVolumes: cacheSize,
				Logger:     logger,
				Versioner:  &provider.Versioner{Kube: client, Secret: cmp.Or(secret, "vault-csi-provider-hmac-key"), Logger: logger},
			})
			return runAll(ctx,
				func(ctx context.Context) error { p.Run(ctx); return nil },
				func(ctx context.Context) error { return socket.ServeHealth(ctx, o.health) },
				func(ctx context.Context) error {
					return socket.Serve(ctx, endpoint, func(s *grpc.Server) { v1alpha1.RegisterCSIDriverProviderServer(s, p) })
				},
			)
		},
	}.main(ctx, args, process)
}

// Driver runs Strongroom's own CSI driver until ctx is done, and returns the exit code.
func Driver(ctx context.Context, args []string, process Process) int {
	o := driver.Options{}
	return program{
		name: "csi-driver",
		help: `Usage: vault csi-driver -node=NAME [options]

  Mounts secrets into pods as in-memory files, and keeps them up to date. The Helm chart runs this command on each node. See docs/guides/workloads.md.

    $ vault csi-driver -node=node1 -vault-addr=https://vault.vault.svc:8200

Options:

`,
		addFlags: func(f *flag.FlagSet) {
			f.StringVar(&o.Name, "name", "csi.strongroom", "`name` of the driver, as used in pods and the CSIDriver object")
			f.StringVar(&o.Node, "node", os.Getenv("NODE_NAME"), "`name` of this node (NODE_NAME)")
			f.StringVar(&o.KubeletDir, "kubelet-dir", "/var/lib/kubelet",
				"root `directory` of the kubelet; it must have the same path in this container as on the node")
			f.StringVar(&o.Defaults.Audience, "audience", "",
				"`audience` of the tokens that pods log in with; defaults to the API server's audience")
		},
		run: func(ctx context.Context, common *options, version string, logger hclog.Logger) error {
			if o.Node == "" {
				return errors.New("-node is missing: set it to the Kubernetes name of this node")
			}

			o.Version = version
			o.Logger = logger
			common.spec.Audience = o.Defaults.Audience // or the next line would lose -audience
			o.Defaults = common.spec
			return runAll(ctx, driver.New(o).Run, func(ctx context.Context) error { return socket.ServeHealth(ctx, common.health) })
		},
	}.main(ctx, args, process)
}

// runAll runs tasks concurrently. If one fails, the others are canceled.
func runAll(ctx context.Context, tasks ...func(context.Context) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, task := range tasks {
		group.Go(func() error { return task(ctx) })
	}
	return group.Wait()
}
