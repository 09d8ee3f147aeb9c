// Command strongroom-operator carries secrets from a Strongroom or Vault server into Kubernetes Secrets, and keeps
// them true. See its --help.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/strongroom/strongroom/internal/operator"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
	case err != nil:
		fmt.Fprintln(os.Stderr, "strongroom-operator:", err)
		os.Exit(1)
	}
}

// settings are the flags.
type settings struct {
	operator.Options
	kubeconfig string
	logLevel   string
	logFormat  string
	version    bool
}

func parse(args []string, stderr io.Writer) (*settings, error) {
	s := &settings{}
	instead := make(map[string]string)
	flags := flag.NewFlagSet("strongroom-operator", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.Usage = func() {
		fmt.Fprint(stderr, "Usage: strongroom-operator [options]        sync secrets into Kubernetes until stopped\n"+
			"       strongroom-operator crds apply      install or upgrade the cluster's CRDs (see crds --help)\n"+
			"       strongroom-operator check           check that the CRDs are served and the operator responds\n\n")
		flags.PrintDefaults()
	}
	flags.StringVar(&s.kubeconfig, "kubeconfig", "", "kubeconfig `file` (default $KUBECONFIG, or the in-cluster configuration)")
	flags.StringVar(&s.MetricsAddress, "metrics-bind-address", ":8080", "`address` to serve Prometheus metrics on; 0 turns them off")
	flags.StringVar(&s.HealthAddress, "health-probe-bind-address", ":8081", "`address` to serve /healthz and /readyz on; 0 turns them off")
	flags.BoolVar(&s.LeaderElection, "leader-elect", false, "enable leader election, so that only one replica is active at a time")
	flags.StringVar(&s.LeaseNamespace, "leader-election-namespace", "", "`namespace` of the leader election Lease (default the pod's namespace)")
	flags.StringVar(&s.LeaseName, "leader-election-id", "strongroom-operator", "`name` of the leader election Lease; all replicas of an operator use the same name")
	flags.DurationVar(&s.LeaseDuration, "leader-election-lease-duration", 0, "a replica is considered dead if it has not renewed its Lease for this `time` (default 8s)")
	flags.IntVar(&s.Shards, "shards", 1, "`number` of shards to divide the namespaces into; with more than one shard, all replicas are active")
	flags.IntVar(&s.Replicas, "replicas", 1, "expected `number` of replicas, used to distribute the shards evenly")
	flags.StringVar(&s.OperatorNamespace, "operator-namespace", ownNamespace(), "the operator's `namespace` (default the pod's namespace). Resources named \"default\" in this namespace serve as defaults for all other namespaces")
	flags.Func("global-vault-auth-options", "comma-separated `options` for VaultAuths: with allow-default-globals, a VaultAuth that names no VaultAuthGlobal can inherit from the default VaultAuthGlobal", func(value string) error {
		for option := range strings.SplitSeq(value, ",") {
			if option != "allow-default-globals" {
				return fmt.Errorf("unknown option %q: only allow-default-globals is supported", option)
			}
			s.AllowDefaultGlobals = true
		}
		return nil
	})
	flags.Func("global-transformation-options", "comma-separated `options` for all transformations: exclude-raw omits the key _raw from every Secret", func(value string) error {
		for option := range strings.SplitSeq(value, ",") {
			if option != "exclude-raw" {
				return fmt.Errorf("unknown option %q: only exclude-raw is supported", option)
			}
			s.ExcludeRaw = true
		}
		return nil
	})
	flags.BoolVar(&s.ConfigResources, "config-resources", false, "manage policies, roles and mounts with VaultPolicy, VaultAuthRole and VaultConfig")
	flags.StringVar(&s.ReportAs, "report-as", "", "send reports to each Strongroom server, using this `name` for the Kubernetes cluster. A report gives the name and status of each resource and workload that uses the server's secrets. Reports contain no secret values. By default, no reports are sent")
	flags.BoolVar(&s.ReportOwnServer, "report-own-server", os.Getenv("STRONGROOM_REPORT_OWN_SERVER") == "true",
		"without --report-as, send reports only to the servers of --server-tls-secret (also STRONGROOM_REPORT_OWN_SERVER=true)")
	flags.Func("server-tls-secret", "`NAMESPACE/NAME` of a Secret. Services in that namespace are always reached over TLS, and verified with its ca.crt by default", s.setServerTLS)
	flags.BoolVar(&s.AppsRole, "apps-role", os.Getenv("STRONGROOM_APPS_ROLE") == "true", "use the role apps for a VaultSecret or VaultStaticSecret without a login (also STRONGROOM_APPS_ROLE=true)")
	flags.Float64Var(&s.QPS, "kube-client-qps", 0, "limit on average `requests` per second to the API server (default 500)")
	flags.IntVar(&s.Burst, "kube-client-burst", 0, "maximum burst of `requests` to the API server (default 1000)")
	flags.IntVar(&s.Concurrency, "concurrency", 0, "`number` of resources of each kind to reconcile concurrently (default 16)")
	flags.StringVar(&s.logLevel, "log-level", "info", "minimum `level` to log: debug, info, warn or error")
	flags.StringVar(&s.logFormat, "log-format", "json", "`format` of logs: json or text")
	flags.BoolVar(&s.version, "version", false, "print the version and exit")
	flags.Func("watch-namespaces", "`namespaces` to watch, separated by commas; may be repeated (default all)", func(value string) error {
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); name != "" {
				s.Namespaces = append(s.Namespaces, name)
			}
		}
		return nil
	})
	flags.Func("resolve", "`HOST:PORT=ADDRESS:PORT`: connect to ADDRESS:PORT instead of HOST:PORT, like curl's --connect-to. "+
		"TLS still verifies HOST. Use this flag when in-cluster host names do not resolve locally. The flag may be repeated", func(value string) error {
		return addResolve(instead, value)
	})
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q; see --help", flags.Arg(0))
	}
	if s.AppsRole && s.ServerTLS.Name == "" {
		return nil, errors.New("--apps-role needs --server-tls-secret to find the servers")
	}
	if s.ReportOwnServer && s.ServerTLS.Name == "" {
		return nil, errors.New("--report-own-server needs --server-tls-secret to find the servers")
	}
	s.Dial = vaultclient.Redirect(instead)
	return s, nil
}

func (s *settings) setServerTLS(value string) error {
	parts := strings.Split(value, "/")
	if len(parts) != 2 || parts[0] == "" || parts[1] == "" {
		return errors.New("expected NAMESPACE/NAME, such as vault/vault-tls")
	}
	s.ServerTLS.Namespace, s.ServerTLS.Name = parts[0], parts[1]
	return nil
}

// ownNamespace is the pod's own; empty outside of a pod.
func ownNamespace() string {
	name, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(name))
}

func addResolve(instead map[string]string, value string) error {
	from, to, ok := strings.Cut(value, "=")
	if !ok {
		return errors.New("expected HOST:PORT=ADDRESS:PORT, such as vault.vault:8200=127.0.0.1:8200")
	}
	for _, address := range []string{from, to} {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
			return fmt.Errorf("%q is not of the form HOST:PORT", address)
		}
	}
	instead[from] = to
	return nil
}

// run is the operator itself, or one of the commands that its chart's hooks run.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	if len(args) > 0 {
		switch args[0] {
		case "crds":
			return runCRDs(ctx, args[1:], stdout, stderr)
		case "check":
			return runCheck(ctx, args[1:], stdout, stderr)
		}
	}
	return runOperator(ctx, args, stdout, stderr)
}

func runOperator(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed log pipe must not kill the operator
	settings, err := parse(args, stderr)
	if err != nil {
		return err
	}
	if settings.version {
		_, err := fmt.Fprintln(stdout, "strongroom-operator", version())
		return err
	}
	logger, err := newLogger(stderr, settings.logLevel, settings.logFormat)
	if err != nil {
		return err
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(25) // most of the heap is long-lived caches, so a low percentage saves much memory
	}
	settings.Logger = logger
	if err := dropVaultEnvironment(); err != nil {
		return err
	}
	cluster, err := clusterConfig(settings.kubeconfig)
	if err != nil {
		return err
	}
	klog.SetLogger(logger) // not safe while a client runs
	return operate(ctx, cluster, settings.Options)
}

// operate runs the operator until ctx ends, or the cluster's definitions lack one of its fields.
func operate(ctx context.Context, cluster *rest.Config, options operator.Options) error {
	logger := options.Logger
	ctrl.SetLogger(logger)
	return runGuarded(ctx, cluster, logger, func(ctx context.Context, cluster *rest.Config) error {
		mgr, err := operator.New(ctx, cluster, options)
		if err != nil {
			return err
		}
		logger.Info("starting", "version", version(), "cluster", cluster.Host, "namespaces", options.Namespaces)
		return mgr.Start(ctx)
	})
}

// clusterConfig is how to reach the cluster: by file, or else by $KUBECONFIG, or else the one this runs in.
func clusterConfig(file string) (*rest.Config, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = file
	cluster, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("cannot find the cluster: %w; pass --kubeconfig", err)
	}
	return cluster, nil
}

// dropVaultEnvironment removes the variables that a Vault client takes a token, a proxy or certificates from. A
// resource names its server itself, so nothing of the operator's own may go there.
func dropVaultEnvironment() error {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, "VAULT_") {
			continue
		}
		if err := os.Unsetenv(name); err != nil {
			return err
		}
	}
	return nil
}

func newLogger(w io.Writer, level, format string) (logr.Logger, error) {
	options := &slog.HandlerOptions{}
	var least slog.Level
	if err := least.UnmarshalText([]byte(level)); err != nil {
		return logr.Logger{}, fmt.Errorf("--log-level %q is not debug, info, warn or error", level)
	}
	options.Level = least
	switch format {
	case "json":
		return logr.FromSlogHandler(slog.NewJSONHandler(w, options)), nil
	case "text":
		return logr.FromSlogHandler(slog.NewTextHandler(w, options)), nil
	}
	return logr.Logger{}, fmt.Errorf("--log-format %q is not json or text", format)
}

// Version is set by the linker (build/ldflags).
var Version string

// version is what the linker says, or else what the build says of itself.
func version() string {
	if Version != "" {
		return Version
	}
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "unknown"
	}
	return info.Main.Version
}
