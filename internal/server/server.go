package server

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/systemd"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/kube/registration"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/observe/httplog"
	"github.com/strongroom/strongroom/internal/observe/inspect"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/server/webui"
	"github.com/strongroom/strongroom/internal/settings/logs"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
	"github.com/strongroom/strongroom/internal/usertext"
)

// Main is the server command: it runs a node until ctx ends and returns the
// exit code, 1 for whatever keeps it from running.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if err := run(ctx, args, stdout, stderr); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(stderr, "Error:", err)
		return 1
	}
	return 0
}

// openAndServe runs a server until ctx is done. It sends the server to opened, once that listens.
func openAndServe(ctx context.Context, args []string, stdout, stderr io.Writer, opened chan<- *running) error {
	hup := make(chan os.Signal, 1)
	signal.Notify(hup, syscall.SIGHUP) // first of all: until then SIGHUP ends the process
	defer signal.Stop(hup)
	opts, err := ParseOptions(args, stdout)
	if err != nil {
		return err
	}
	config, warnings, err := opts.Config()
	if err != nil {
		return err
	}
	if opts.CombineLogs {
		stderr = stdout
	}
	logger, closeLog, err := logs.New(config.Log, "vault.log", stderr)
	if err != nil {
		return err
	}
	defer closeLog()
	for _, w := range warnings {
		logger.Warn(w)
	}
	if err := noCore(); err != nil {
		logger.Warn("cannot disable core dumps, so a crash may write keys to disk", "error", err)
	}
	if os.Getenv("GOGC") == "" {
		defer tuneGC()()
	}
	systemd.ExtendTimeout(logger, startTimeout)
	s, err := open(config, opts, logger)
	if err != nil {
		return err
	}
	opened <- s
	defer pushMetrics(s.metrics, logger)()
	defer s.close()
	if err := dumpProfiles(opts.PprofDumpDir); err != nil {
		return fmt.Errorf("-pprof-dump-dir: %w", err)
	}
	if err := writePIDFile(config.PIDFile); err != nil {
		return err
	}
	if config.PIDFile != "" && atomicfile.CheckRegular(config.PIDFile) == nil {
		defer os.Remove(config.PIDFile)
	}
	Banner(stdout, config, opts.Dev)
	if opts.Dev {
		if err := s.prepareDev(ctx, opts, stdout); err != nil {
			return err
		}
	}
	// Ready means listening, not unsealed: systemd must not time out while the server waits for key shares or an import.
	systemd.Ready(logger)
	defer systemd.Stopping(logger)
	return s.wait(ctx, hup)
}

// startTimeout replaces systemd's 90 seconds. Before a takeover, the server may read all of Vault's files before it listens.
const startTimeout = time.Hour

// running is a node with its listeners.
type running struct {
	logger  hclog.Logger
	node    *node.Node
	audit   *audit.Log
	servers []*http.Server
	certs   []*Certificates
	failed  chan error
	done    sync.WaitGroup

	pod     *ownPod // nil: no service registration
	opts    Options
	config  *Config
	logs    *inspect.Logs
	metrics *metrics.Registry

	registration *registration.Registration // of pod
	told         bool                       // to end, rather than failed
	listening    atomic.Bool                // certs is complete

	applied atomic.Pointer[Config] // a copy of config, for other goroutines

	sealFailures []string // what followSealFiles last logged
}

// open starts a node and everything that serves it.
func open(config *Config, opts Options, logger hclog.Logger) (*running, error) {
	logs, logger := inspect.NewLogs(logger, hclog.LevelFromString(config.Log.Level))
	flights, registry := new(inspect.Flights), measure(config.Telemetry)
	registry.Watch(httpapi.Gauges(flights))

	storage, err := applyTrialMode(config, logger)
	if err != nil {
		return nil, err
	}

	nc, pod, err := openDependencies(config, storage, opts, logger)
	if err != nil {
		return nil, err
	}
	nc.Session.Metrics, nc.Session.Inspect = registry, sys.Inspect{Flights: flights, Logs: logs, Config: config.Sanitized()}
	nc.History = history.NewRecorder(history.Interval)
	s := &running{logger: logger, audit: nc.Session.Audit, opts: opts, config: config, logs: logs, metrics: registry, failed: make(chan error, len(config.Listeners))}
	s.applied.Store(new(*config))
	nc.Checkup = s.checkupOptions()
	nc.CheckSettings = settingsCheck(config, logger)
	s.node = node.New(nc)
	var pages http.Handler // a nil *webui.Handler would not be a nil http.Handler
	if config.UI {
		pages = webui.New()
	}
	bodies := httpapi.NewBodies(config.MaxMemory)
	api := func(l Listener) *httpapi.Handler {
		return httpapi.New(s.node, httpapi.Config{MaxBody: l.MaxRequestSize, Bodies: bodies, BodyTime: l.HTTP.Read, MaxDuration: l.MaxRequestDuration, UI: pages, Metrics: registry, History: nc.History, Flights: flights, Logs: logs,
			JSON: l.JSON, RequireHeader: l.RequireRequestHeader, NoSetup: l.DisableUnseal,
			Exposed: l.isPublic(), PublicAddress: config.publicAddress(),
			Public: httpapi.Public{Metrics: l.UnauthenticatedMetrics, Pprof: l.UnauthenticatedPprof, InFlight: l.UnauthenticatedInFlight,
				Rekey: l.UnauthenticatedRekey, GenerateRoot: l.UnauthenticatedGenerateRoot}}, logger.Named("http"))
	}
	if err := s.node.Start(api(forwardedTo(config.Listeners)).Forwarded()); err != nil {
		s.node.Close()
		s.audit.Close()
		return nil, err
	}
	for i, l := range config.Listeners {
		handler := s.withCustomHeaders(i, l.XForwardedFor.Handler(api(l)))
		if err := s.listen(l, handler); err != nil {
			s.close()
			return nil, err
		}
	}
	s.listening.Store(true)
	if pod != nil {
		s.pod, s.registration = pod, register(pod, s.node, logger)
	}
	return s, nil
}

// openDependencies opens all that a node needs before it starts. The node keeps its data in storage. The caller closes nc.Session.Audit.
func openDependencies(config *Config, storage Storage, opts Options, logger hclog.Logger) (nc node.Config, pod *ownPod, err error) {
	relocated := *config
	relocated.Storage = storage
	if nc, err = nodeConfig(&relocated, opts, logger); err != nil {
		return nc, nil, err
	}
	if pod, err = config.Registration.open(kube.InPod()); err != nil {
		return nc, nil, err
	}
	nc.Session.Audit, err = openAudit(config, opts, nc.NodeID, logger)
	return nc, pod, err
}

func (s *running) listen(l Listener, h http.Handler) error {
	ln, certs, err := Listen(l)
	if err != nil {
		return fmt.Errorf("listener %s: %w", l.Address, err)
	}
	if certs != nil {
		s.certs = append(s.certs, certs)
	}
	srv := &http.Server{Handler: h, IdleTimeout: l.HTTP.Idle, ReadHeaderTimeout: l.HTTP.ReadHeader, ReadTimeout: l.HTTP.Read, WriteTimeout: l.HTTP.Write,
		MaxHeaderBytes: 64 << 10, ErrorLog: httplog.New(s.logger.Named("http"))}
	s.servers = append(s.servers, srv)
	s.done.Go(func() {
		if err := srv.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
			s.failed <- err
		}
	})
	return nil
}

// certificatesEvery is how often the listeners' and seals' files are checked.
const certificatesEvery = 2 * time.Second

// wait serves until ctx ends or a listener fails. Certificates are read again when their files change, and at hup,
// which also has the audit devices open their files anew and reads the configuration again; see reconfigure.
func (s *running) wait(ctx context.Context, hup <-chan os.Signal) error {
	for {
		select {
		case <-ctx.Done():
			s.logger.Info("stopping")
			s.told = true
			return nil
		case err := <-s.failed:
			return err
		case err := <-s.node.Failed():
			if errors.Is(err, restore.ErrRestart) {
				s.logger.Info(err.Error())
				return nil
			}
			return err
		case <-timing.NextTick(certificatesEvery):
			for _, c := range s.certs {
				s.reloaded(c.Follow())
			}
			s.followSealFiles(ctx)
		case <-hup:
			systemd.Reloading(s.logger)
			for _, c := range s.certs {
				s.reloaded(true, c.Reload())
			}
			s.audit.Reopen()
			s.reconfigure()
			systemd.Ready(s.logger)
		}
	}
}

// reloaded logs what became of the certificates of a listener.
func (s *running) reloaded(changed bool, err error) {
	switch {
	case err != nil:
		s.logger.Error("cannot use the new certificate of a listener; keeping the old certificate", "error", err)
	case changed:
		s.logger.Info("reloaded the certificate of a listener")
	}
}

// The timeouts of a shutdown. The chart leaves 25 seconds after preStop. A hung bucket, a hung plugin and leaveLimit take
// 10 seconds each. Any one of them fits, together with all other timeouts.
const (
	drainLimit    = 5 * time.Second  // for requests that are under way
	farewellLimit = 3 * time.Second  // for the API server to take the last labels
	askLimit      = 2 * time.Second  // for the API server to say whether this pod is wanted
	leaveLimit    = 10 * time.Second // for the cluster to let this node go
)

// close transfers leadership while this server still serves, so that a client waits for the next leader instead of failing.
// It then leaves the cluster if the pod was scaled away, and stops the node.
func (s *running) close() {
	leaving := s.leaving()
	s.node.Drain(s.stopServing)
	if leaving {
		s.leave()
	}
	if err := s.node.Close(); err != nil {
		s.logger.Error("cannot stop the node cleanly", "error", err)
	}
	if err := s.audit.Close(); err != nil {
		s.logger.Error("cannot close the audit devices", "error", err)
	}
}

// stopServing closes the listeners, and waits for the requests in flight.
func (s *running) stopServing() {
	var last sync.WaitGroup
	if s.registration != nil {
		last.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), farewellLimit)
			defer cancel()
			if err := s.registration.Stop(ctx); err != nil {
				s.logger.Warn("cannot update the labels of this server's pod at shutdown", "error", err)
			}
		})
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainLimit)
	defer cancel()
	for _, srv := range s.servers {
		last.Go(func() {
			if srv.Shutdown(ctx) != nil {
				srv.Close()
			}
		})
	}
	last.Wait()
	s.done.Wait()
}

// leaving says whether this node shall leave its cluster, as its pod was scaled away.
func (s *running) leaving() bool {
	if s.pod == nil || !s.told {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), askLimit)
	defer cancel()
	away, err := s.pod.scaledAway(ctx)
	if err != nil {
		s.logger.Warn("cannot determine whether a scale-down removed this pod, so this node remains a cluster member; if you did scale down, remove the node with: vault operator raft remove-peer", "error", err)
	}
	return away
}

func (s *running) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveLimit)
	defer cancel()
	if err := s.node.Membership.Departure.Leave(ctx); err != nil {
		s.logger.Warn("a scale-down removed this pod, but its node may still be a cluster member: check with operator raft list-peers, and remove the node with remove-peer", "error", err)
	}
}

func nodeConfig(c *Config, opts Options, logger hclog.Logger) (node.Config, error) {
	nc := node.Config{
		StorageType: c.Storage.Type, APIAddr: c.APIAddr, Logger: logger,
		Founding: founding.Options{ClusterName: c.ClusterName, Declared: c.Declared, Founder: c.founder(), Restore: c.Restore, EmergencyTokenFile: c.EmergencyTokenFile},
		Session: active.Config{Types: builtin(), Plugins: c.Plugins, Limits: mount.Limits{Default: c.DefaultLeaseTTL, Max: c.MaxLeaseTTL}, Lockout: c.Lockout,
			Version: Version, BuildDate: BuildDate, EarliestTime: EarliestTime(), Trial: c.isTrial(), MinRetention: c.minRetention()},
	}
	if err := sealconfig.Open(&nc.Unseal, c.Seals); err != nil {
		return nc, err
	}
	if c.Storage.TrailingLogs > 0 {
		nc.Raft.TrailingLogs = max(c.Storage.TrailingLogs, raftfix.MinTrailingLogs)
	}
	nc.Raft.Heartbeat = time.Duration(c.Storage.PerformanceMultiplier) * time.Second
	if opts.Dev {
		nc.Founding.RootToken = opts.DevRootTokenID
	}
	if err := locateData(&nc, c.Storage); err != nil {
		return nc, err
	}
	if c.Storage.Type != "raft" {
		return nc, nil
	}
	u, err := url.Parse(c.ClusterAddr)
	if err != nil {
		return nc, fmt.Errorf("cluster_addr: %w", err)
	}
	nc.Join.NonVoter = c.Storage.NonVoter
	first, _ := c.FirstTCP()
	nc.ClusterBind, nc.ClusterAddr = bindable(first.ClusterAddress), u.Host
	for _, r := range c.Storage.RetryJoin {
		t, err := JoinTLS(r)
		if err != nil {
			return nc, fmt.Errorf("retry_join %s: %w", r.LeaderAPIAddr, err)
		}
		if r.LeaderAPIAddr != "" {
			nc.Join.Targets = append(nc.Join.Targets, join.Target{LeaderAPIAddr: r.LeaderAPIAddr, TLS: t})
		}
		if r.AutoJoin != "" {
			found, err := join.Discover(r.AutoJoin, r.AutoJoinScheme, r.AutoJoinPort, t)
			if err != nil {
				return nc, fmt.Errorf("retry_join: %w", err)
			}
			nc.Join.Targets = append(nc.Join.Targets, found)
		}
	}
	return nc, nil
}

// JoinTLS is how a node trusts the API of the one it asks to be let in.
func JoinTLS(r RetryJoin) (*tls.Config, error) {
	pem := func(text, file string) ([]byte, error) {
		if text != "" || file == "" {
			return usertext.PEM(text), nil
		}
		return usertext.ReadPEM(file)
	}
	t := &tls.Config{ServerName: r.LeaderTLSServerName, MinVersion: tls.VersionTLS12}
	ca, err := pem(r.LeaderCACert, r.LeaderCACertFile)
	if err != nil {
		return nil, err
	}
	if len(ca) > 0 {
		pool, err := usertext.CertPool(string(ca), usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("leader_ca_cert: %w", err)
		}
		t.RootCAs = pool
	}
	cert, err := pem(r.LeaderClientCert, r.LeaderClientCertFile)
	if err != nil {
		return nil, err
	}
	key, err := pem(r.LeaderClientKey, r.LeaderClientKeyFile)
	if err != nil {
		return nil, err
	}
	if len(cert) > 0 {
		pair, err := usertext.ParseKeyPair(string(cert), string(key))
		if err != nil {
			return nil, fmt.Errorf("leader_client_cert: %w", err)
		}
		t.Certificates = []tls.Certificate{pair}
	}
	return t, nil
}

func writePIDFile(path string) error {
	if path == "" {
		return nil
	}
	if err := os.WriteFile(path, fmt.Appendf(nil, "%d\n", os.Getpid()), 0o644); err != nil {
		return fmt.Errorf("pid_file: %w", err)
	}
	return nil
}

// forwardedTo returns the settings for requests from other nodes. They need a token wherever a private listener requires one.
// A request from a public listener says so itself. The limits are those of the first TCP listener.
func forwardedTo(listeners []Listener) Listener {
	out := listeners[max(0, slices.IndexFunc(listeners, func(l Listener) bool { return l.Socket == nil }))]
	for _, l := range listeners {
		if l.isPublic() {
			continue
		}
		out.UnauthenticatedRekey = out.UnauthenticatedRekey && l.UnauthenticatedRekey
		out.UnauthenticatedGenerateRoot = out.UnauthenticatedGenerateRoot && l.UnauthenticatedGenerateRoot
	}
	return out
}
