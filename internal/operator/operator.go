package operator

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/instant"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauthglobal"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultconfig"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultconnection"
	"github.com/strongroom/strongroom/internal/operator/shard"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/transform"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

//go:generate go tool -modfile=../../tools/go.mod controller-gen rbac:roleName=strongroom-operator paths=./... output:rbac:dir=../../config/rbac

const (
	// defaultConcurrency reaches defaultQPS where the API server takes 30 ms for a write.
	defaultConcurrency = 16
	defaultLeaseName   = "strongroom-operator"
	defaultLease       = 8 * time.Second
	// defaultQPS lets ten thousand statuses be true again within 30 seconds of a server's return: a write each. How much of
	// that the API server takes it decides itself, by priority and fairness.
	defaultQPS       = 500
	defaultBurst     = 1000
	reconcileTimeout = time.Minute
	// New resources that work at once get so many events at a time, and then so many a second.
	// Each event is a write, and only repeats the status.
	firstEventsBurst = 200
	firstEventsRate  = 2
)

// Options are what an operator is started with. The zero value watches all namespaces, without leader election,
// metrics or health checks.
type Options struct {
	MetricsAddress string   // HOST:PORT; empty: none
	HealthAddress  string   // HOST:PORT of /healthz and /readyz; empty: none
	LeaderElection bool     // among replicas, by a Lease
	LeaseNamespace string   // of that Lease; empty: the pod's own
	LeaseName      string   // empty: strongroom-operator
	Namespaces     []string // to watch; none: all
	// LeaseDuration is how long a replica that died is waited for; 0: 8s. One that ends by itself hands over at once.
	LeaseDuration time.Duration
	// Shards, if more than one, share the namespaces among Replicas that all work (ADR 25), in place of LeaderElection.
	Shards, Replicas int
	Identity         string // of this replica, for the Leases of shards; empty: the host's name and a random part
	// OperatorNamespace is the operator's own, where the resources named default serve all. Empty: no such namespace.
	OperatorNamespace string
	// ReportAs is what servers are told that this cluster is called, with the resources that use their secrets (ADR 28); empty: they are told nothing.
	ReportAs string
	// ReportOwnServer reports to the servers of ServerTLS, as the cluster "local". ReportAs takes precedence.
	ReportOwnServer     bool
	ExcludeRaw          bool // no Secret gets the key _raw, whatever its resource says
	AllowDefaultGlobals bool // VaultAuths may inherit from a VaultAuthGlobal that they do not name
	ConfigResources     bool // serve VaultPolicy, VaultAuthRole and VaultConfig
	// ServerTLS is a Secret with the CA of the servers in its namespace, which are then always reached over TLS.
	ServerTLS types.NamespacedName
	// AppsRole lets a VaultSecret or VaultStaticSecret without a login use the role apps. It needs ServerTLS.
	AppsRole bool

	Concurrency int                  // reconciliations at a time of each kind, apart from other namespaces' slow ones; 0: 16
	QPS         float64              // requests a second to the API server in the long run; 0: 500
	Burst       int                  // and at once; 0: 1000
	Dial        vaultclient.DialFunc // to servers; nil: as they are named
	Logger      logr.Logger
}

// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=get;create;update

// New makes an operator for the cluster of config; its Start runs it until the context ends.
func New(ctx context.Context, cluster *rest.Config, options Options) (manager.Manager, error) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1beta1.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("create the scheme: %w", err)
		}
	}
	cluster = rest.CopyConfig(cluster)
	cluster.QPS, cluster.Burst = float32(cmp.Or(options.QPS, defaultQPS)), cmp.Or(options.Burst, defaultBurst)
	cluster.DisableCompression = true // within a cluster, gzip costs both sides more than it saves
	mgr, err := ctrl.NewManager(cluster, managerOptions(scheme, options))
	if err != nil {
		return nil, fmt.Errorf("create the manager: %w", err)
	}
	for name, add := range map[string]func(string, healthz.Checker) error{"alive": mgr.AddHealthzCheck, "ready": mgr.AddReadyzCheck} {
		if err := add(name, healthz.Ping); err != nil {
			return nil, fmt.Errorf("add the health check: %w", err)
		}
	}
	if err := register(ctx, mgr, options); err != nil {
		return nil, err
	}
	return mgr, nil
}

func managerOptions(scheme *runtime.Scheme, options Options) manager.Options {
	namespaces := make(map[string]cache.Config, len(options.Namespaces))
	for _, namespace := range options.Namespaces {
		namespaces[namespace] = cache.Config{}
	}
	yes := true
	lease := cmp.Or(options.LeaseDuration, defaultLease)
	renew, retry := lease*2/3, lease/8
	managed := labels.SelectorFromSet(labels.Set{target.ManagedByLabel: target.ManagedBy})
	return manager.Options{
		Scheme:  scheme,
		Logger:  options.Logger,
		Metrics: server.Options{BindAddress: orOff(options.MetricsAddress)},
		Cache: cache.Options{
			DefaultNamespaces: namespaces,
			DefaultTransform:  trimForCache,
			// Of all Secrets of the cluster, only the operator's own are watched, and of these only the metadata.
			ByObject: map[client.Object]cache.ByObject{&corev1.Secret{}: {Label: managed}, &corev1.ConfigMap{}: {Label: managed}},
		},
		// A reconciliation sees what the one before it wrote, so that nothing is told or done twice.
		Client: client.Options{Cache: &client.CacheOptions{EnableReadYourWritesConsistency: &yes}},
		// Two operators in one process (as in tests) are no mistake.
		Controller:                    config.Controller{SkipNameValidation: &yes, ReconciliationTimeout: reconcileTimeout},
		HealthProbeBindAddress:        orOff(options.HealthAddress),
		LeaderElection:                options.LeaderElection && options.Shards <= 1,
		LeaseDuration:                 &lease,
		RenewDeadline:                 &renew,
		RetryPeriod:                   &retry,
		LeaderElectionID:              cmp.Or(options.LeaseName, defaultLeaseName),
		LeaderElectionNamespace:       options.LeaseNamespace,
		LeaderElectionReleaseOnCancel: true,
	}
}

func orOff(address string) string {
	if address == "" {
		return "0"
	}
	return address
}

func register(ctx context.Context, mgr manager.Manager, options Options) error {
	concurrency := options.Concurrency
	if concurrency <= 0 {
		concurrency = defaultConcurrency
	}
	dial := options.Dial
	if dial == nil {
		dial = vaultclient.Redirect(nil)
	}
	live := mgr.GetAPIReader()
	kube := current{Client: mgr.GetClient(), live: live}
	pool := vaultclient.NewPool(vaultclient.Credentials(kube, live), dial)
	hub := instant.NewHub(pool)
	reporter := condition.Reporter{
		Client: kube, Events: mgr.GetEventRecorder("strongroom-operator"),
		FirstSuccesses: flowcontrol.NewTokenBucketPassiveRateLimiter(firstEventsRate, firstEventsBurst),
	}
	connections := vaultconnection.Resolver{Cache: kube, Live: live, ServerTLS: options.ServerTLS}
	auths := vaultauth.Resolver{
		Former:      new(vaultauth.Former),
		AppsRole:    options.AppsRole,
		Connections: connections, Namespaces: options.Namespaces,
		OperatorNamespace: options.OperatorNamespace, AllowDefaultGlobals: options.AllowDefaultGlobals,
	}

	connection := &vaultconnection.Reconciler{Resolver: connections, Reporter: reporter, Pool: pool, Watcher: hub.Watcher("VaultConnection")}
	auth := &vaultauth.Reconciler{Resolver: auths, Reporter: reporter, Pool: pool, Watcher: hub.Watcher("VaultAuth")}
	if err := measure(append(pool.Collectors(), hub)...); err != nil {
		return err
	}
	if err := share(mgr, hub, options); err != nil {
		return err
	}
	consumerReporter, err := registerReports(mgr, pool, hub, options)
	if err != nil {
		return err
	}
	if err := mgr.Add(hub); err != nil {
		return fmt.Errorf("add the event streams: %w", err)
	}
	if err := mgr.Add(pool); err != nil {
		return fmt.Errorf("add the login pool: %w", err)
	}
	if err := connection.Register(mgr, concurrency); err != nil {
		return fmt.Errorf("register VaultConnection: %w", err)
	}
	if err := auth.Register(mgr, concurrency); err != nil {
		return fmt.Errorf("register VaultAuth: %w", err)
	}
	global := &vaultauthglobal.Reconciler{Auths: auths, Reporter: reporter, Watcher: hub.Watcher("VaultAuthGlobal")}
	if err := global.Register(mgr, concurrency); err != nil {
		return fmt.Errorf("register VaultAuthGlobal: %w", err)
	}
	if options.ConfigResources {
		configs := &vaultconfig.Reconciler{Client: kube, Live: live, Auths: auths, Pool: pool, Reporter: reporter, Hub: hub}
		if err := configs.Register(ctx, mgr, concurrency); err != nil {
			return err
		}
	}
	shapes := transform.Library{Reader: kube, Permits: auths.Permits, Namespaces: options.Namespaces, ExcludeRaw: options.ExcludeRaw}
	shared := core{kube: kube, live: live, pool: pool, hub: hub, auths: auths, shapes: shapes, reporter: reporter, told: consumerReporter}
	return registerKinds(ctx, mgr, shared, options.Namespaces, concurrency)
}

// share has the replicas work on a part of the namespaces each, if there is more than one shard.
func share(mgr manager.Manager, hub *instant.Hub, options Options) error {
	if options.Shards <= 1 {
		return nil
	}
	namespace := cmp.Or(options.LeaseNamespace, options.OperatorNamespace)
	if namespace == "" {
		return errors.New("sharding needs a namespace for its Lease objects: set the leader election namespace")
	}
	leases, err := coordination.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return fmt.Errorf("create the Lease client: %w", err)
	}
	identity := options.Identity
	if identity == "" {
		host, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("cannot get the host name to identify this replica: %w", err)
		}
		identity = host + "_" + rand.Text()
	}
	set := shard.New(shard.Options{
		Leases: leases.Leases(namespace), Name: cmp.Or(options.LeaseName, defaultLeaseName), Identity: identity,
		Count: options.Shards, Replicas: max(options.Replicas, 1), Lease: cmp.Or(options.LeaseDuration, defaultLease),
		Gained: func(gained int) {
			hub.Gained(func(namespace string) bool { return shard.Of(namespace, options.Shards) == gained })
		},
		Logger: options.Logger.WithName("shards"),
	})
	hub.Share(set.Begin)
	if err := measure(set.Collector()); err != nil {
		return err
	}
	if err := mgr.Add(set); err != nil {
		return fmt.Errorf("add the shards: %w", err)
	}
	return nil
}

// measure registers metrics. Those of an earlier operator of this process (as in tests) make room.
func measure(collectors ...prometheus.Collector) error {
	for _, collector := range collectors {
		err := metrics.Registry.Register(collector)
		for earlier := (prometheus.AlreadyRegisteredError{}); errors.As(err, &earlier); { // again and again, where several start at once
			metrics.Registry.Unregister(earlier.ExistingCollector)
			err = metrics.Registry.Register(collector)
		}
		if err != nil {
			return fmt.Errorf("register metrics: %w", err)
		}
	}
	return nil
}
