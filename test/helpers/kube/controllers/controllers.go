// Package controllers runs those of Kubernetes' controllers that a cluster without nodes needs. kube-controller-manager
// has them too, with all others, which take half as long to compile as the API server.
package controllers

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/keyutil"
	"k8s.io/controller-manager/pkg/informerfactory"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/controller/certificates/rootcacertpublisher"
	"k8s.io/kubernetes/pkg/controller/clusterroleaggregation"
	"k8s.io/kubernetes/pkg/controller/garbagecollector"
	"k8s.io/kubernetes/pkg/controller/namespace"
	"k8s.io/kubernetes/pkg/controller/serviceaccount"
	tokens "k8s.io/kubernetes/pkg/serviceaccount"
)

const (
	requestsPerSecond = 500
	resync            = 12 * time.Hour
	newKinds          = 5 * time.Second // how often the garbage collector looks for kinds that are new
	workers           = 5
)

// NewCommand is a program that runs the controllers until it is ended.
func NewCommand() *cobra.Command {
	var kubeconfig, keyFile, caFile string
	cmd := &cobra.Command{
		Use:   "kube-controllers",
		Short: "run the controllers of a cluster without nodes",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
			if err != nil {
				return err
			}
			ca, err := os.ReadFile(caFile)
			if err != nil {
				return err
			}
			config.QPS, config.Burst = requestsPerSecond, requestsPerSecond
			m, err := newManager(config)
			if err != nil {
				return err
			}
			return m.run(cmd.Context(), keyFile, ca)
		},
	}
	cmd.Flags().StringVar(&kubeconfig, "kubeconfig", "", "how to reach the API server, as an administrator")
	cmd.Flags().StringVar(&keyFile, "service-account-private-key-file", "", "key that signs tokens of service accounts")
	cmd.Flags().StringVar(&caFile, "root-ca-file", "", "certificate authority of the API server, for all namespaces")
	return cmd
}

// manager is what the controllers share.
type manager struct {
	config   *rest.Config
	client   kubernetes.Interface
	metadata metadata.Interface
	typed    informers.SharedInformerFactory
	all      informerfactory.InformerFactory // of every kind, also of those that are defined later
	started  chan struct{}                   // closed when the informers run
}

func newManager(config *rest.Config) (*manager, error) {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	meta, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	m := &manager{config: config, client: client, metadata: meta, started: make(chan struct{})}
	m.typed = informers.NewSharedInformerFactory(client, resync)
	m.all = informerfactory.NewInformerFactory(m.typed, metadatainformer.NewSharedInformerFactory(meta, resync))
	return m, nil
}

// run runs all controllers until the context ends.
func (m *manager) run(ctx context.Context, keyFile string, ca []byte) error {
	log, core := klog.FromContext(ctx), m.typed.Core().V1()
	key, err := keyutil.PrivateKeyFromFile(keyFile)
	if err != nil {
		return fmt.Errorf("--service-account-private-key-file: %w", err)
	}
	generator, err := tokens.JWTTokenGenerator(tokens.LegacyIssuer, key)
	if err != nil {
		return err
	}
	// default in every namespace
	accounts, err := serviceaccount.NewServiceAccountsController(log, core.ServiceAccounts(), core.Namespaces(), m.client,
		serviceaccount.DefaultServiceAccountsControllerOptions())
	if err != nil {
		return err
	}
	// Secrets of type kubernetes.io/service-account-token
	secrets, err := serviceaccount.NewTokensController(log, core.ServiceAccounts(), core.Secrets(), m.client,
		serviceaccount.TokensControllerOptions{TokenGenerator: generator, RootCA: ca})
	if err != nil {
		return err
	}
	// kube-root-ca.crt in every namespace
	authorities, err := rootcacertpublisher.NewPublisher(core.ConfigMaps(), core.Namespaces(), m.client, ca)
	if err != nil {
		return err
	}
	// what deleted namespaces leave behind
	namespaces := namespace.NewNamespaceController(ctx, m.client, m.metadata,
		m.client.Discovery().ServerPreferredNamespacedResources, core.Namespaces(), resync, corev1.FinalizerKubernetes)
	// the rules of admin, edit and view
	roles := clusterroleaggregation.NewClusterRoleAggregation(m.typed.Rbac().V1().ClusterRoles(), m.client.RbacV1())
	garbage, err := m.collectGarbage(ctx)
	if err != nil {
		return err
	}
	m.typed.Start(ctx.Done())
	m.all.Start(ctx.Done())
	close(m.started)
	for _, controller := range []func(context.Context, int){accounts.Run, secrets.Run, authorities.Run, namespaces.Run, roles.Run, garbage} {
		go controller(ctx, workers)
	}
	<-ctx.Done()
	return nil
}

// collectGarbage makes the controller that deletes what an owner leaves behind.
func (m *manager) collectGarbage(ctx context.Context) (run func(context.Context, int), err error) {
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(m.client.Discovery()))
	collector, err := garbagecollector.NewGarbageCollector(ctx, m.client, m.metadata, mapper,
		garbagecollector.DefaultIgnoredResources(), m.all, m.started)
	if err != nil {
		return nil, err
	}
	kinds, err := kubernetes.NewForConfig(m.config) // the mapper empties the cache of its own
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, workers int) {
		go collector.Sync(ctx, kinds.Discovery(), newKinds)
		collector.Run(ctx, workers, newKinds)
	}, nil
}
