// Package injector implements the Kubernetes admission webhook that adds an agent to pods. The package parses the command line,
// manages the serving certificate and responds to admission requests.
package injector

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/injector/patch"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/kube/tlssecret"
	"github.com/strongroom/strongroom/internal/observe/httplog"
	"github.com/strongroom/strongroom/internal/settings/logs"
)

const (
	refreshInterval = time.Minute      // how often to check the certificate and the Kubernetes version
	retryInterval   = 2 * time.Second  // delay before retrying a failed check
	shutdownTimeout = 10 * time.Second // how long requests in flight may take at shutdown
	// Kubelets support native sidecars since 1.29. A kubelet may be up to three minor versions older than the API server, so the API
	// server must be at least 1.32.
	nativeSidecarMinor = 32
)

// Injector is the webhook server.
type Injector struct {
	options *options
	client  *kube.Client
	events  interface {
		Warn(ctx context.Context, object kube.Object, component, reason, message string) error
	}
	logger       hclog.Logger
	metrics      *metrics
	certificate  certificate
	cluster      atomic.Pointer[patch.Cluster] // nil until the first successful refresh
	certRejected chan struct{}                 // signaled when a client rejects the certificate
	running      sync.WaitGroup
}

// Main runs the injector until ctx is done, and returns the exit code. lookup reads the environment, like os.LookupEnv.
func Main(ctx context.Context, args []string, lookup func(name string) (string, bool), stdout, stderr io.Writer) int {
	cannotStart := func(err error) int {
		fmt.Fprintf(stderr, "The injector cannot start: %v\n", err)
		return 1
	}

	o, err := parse(args, lookup, stdout)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		return cannotStart(err)
	}

	logger, _, err := logs.New(o.log, "injector.log", stderr)
	if err != nil {
		return cannotStart(err)
	}
	i, err := newInjector(o, logger)
	if err != nil {
		return cannotStart(err)
	}

	if err := i.run(ctx); err != nil {
		fmt.Fprintf(stderr, "The injector stopped: %v\n", err)
		return 1
	}
	return 0
}

func newInjector(o *options, logger hclog.Logger) (*Injector, error) {
	var client *kube.Client
	var err error
	if o.kubeconfig != "" {
		client, err = kube.Kubeconfig(o.kubeconfig)
	} else {
		client, err = kube.InCluster(kube.InPod())
	}
	if err != nil {
		return nil, err
	}
	if client.Namespace() == "" && o.certFile == "" {
		return nil, errors.New("the namespace for the webhook's TLS Secret is unknown: set a namespace in the kubeconfig context")
	}

	return &Injector{
		options:      o,
		client:       client,
		events:       client,
		logger:       logger,
		metrics:      newMetrics(),
		certRejected: make(chan struct{}, 1),
		certificate:  newCertificate(o.certFile, o.keyFile),
	}, nil
}

func (i *Injector) run(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", i.options.listen)
	if err != nil {
		return err
	}

	mux := http.NewServeMux()
	mux.HandleFunc("POST /mutate", i.mutate)
	// The TLS handshake already proves that a certificate is loaded.
	mux.HandleFunc("GET /health/ready", func(http.ResponseWriter, *http.Request) {})
	if i.options.metricsPath != "" {
		mux.Handle("GET "+i.options.metricsPath, i.metrics)
	}

	server := &http.Server{
		Handler:           httplog.Recovering(i.logger, i.whenReady(mux)),
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		IdleTimeout:       5 * time.Minute,
		ErrorLog:          i.logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		TLSConfig: &tls.Config{
			MinVersion:     i.options.minVersion,
			CipherSuites:   i.options.suites,
			GetCertificate: i.certificate.get,
			NextProtos:     []string{"h2", "http/1.1"},
		},
	}
	server.ErrorLog.SetOutput(io.MultiWriter(server.ErrorLog.Writer(), i)) // i.Write watches for rejected certificates

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	i.running.Go(func() { i.refreshLoop(ctx) })
	i.running.Go(func() {
		<-ctx.Done()
		shutdownCtx, done := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer done()
		_ = server.Shutdown(shutdownCtx) // requests still in flight at the timeout are cut off
	})

	i.logger.Info("listening", "address", listener.Addr())
	err = server.ServeTLS(listener, "", "")
	cancel()
	i.running.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// whenReady responds with 503 until the injector has determined which features the Kubernetes cluster supports.
func (i *Injector) whenReady(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if i.cluster.Load() == nil {
			http.Error(w, "the injector is starting: see its log for details", http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Write receives the HTTP server's error log. If the API server rejects the certificate, the webhook configuration may have
// lost our CA bundle. When the log shows such a rejection, Write triggers a refresh, which restores the bundle.
func (i *Injector) Write(line []byte) (int, error) {
	if i.options.certFile == "" && strings.Contains(string(line), "remote error: tls:") {
		select {
		case i.certRejected <- struct{}{}:
		default:
		}
	}
	return len(line), nil
}

// refreshLoop keeps the certificate and the cluster information up to date until ctx is done.
func (i *Injector) refreshLoop(ctx context.Context) {
	for ctx.Err() == nil {
		wait := refreshInterval
		if err := i.refresh(ctx); err != nil && ctx.Err() == nil {
			i.logger.Error("failed to refresh the webhook's certificate, the agents' CA file or the Kubernetes version: retrying",
				"error", err)
			wait = retryInterval
		}

		// Any client can trigger a refresh by rejecting the certificate, so the first part of the wait cannot be cut short.
		const minWait = retryInterval
		timing.Sleep(ctx, minWait)
		timing.SleepOrWake(ctx, wait-minWait, i.certRejected)
	}
}

func (i *Injector) refresh(ctx context.Context) error {
	o := i.options
	if o.certFile == "" {
		names := tlssecret.Names{DNS: o.hosts}
		r := tlssecret.Request{
			Namespace:   i.client.Namespace(),
			Name:        o.secret,
			Names:       names,
			Valid:       certificateLifetime,
			RenewBefore: renewBefore,
		}
		changed, err := i.certificate.reconcile(ctx, i.client, r, o.webhook)
		if err != nil {
			return err
		}
		if changed {
			i.logger.Info("updated the webhook's certificate or CA bundle")
		}
	}

	cluster, err := o.cluster()
	if err != nil {
		return err
	}
	if o.native != "true" {
		major, minor, err := i.client.Version(ctx)
		if err != nil {
			return err
		}
		cluster.Native = major > 1 || minor >= nativeSidecarMinor
	}

	i.cluster.Store(&cluster)
	return nil
}
