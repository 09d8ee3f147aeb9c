// Package driver implements Strongroom's CSI driver. It mounts pods' inline volumes and keeps their files up to date. It does not
// store secrets on disk.
package driver

import (
	"context"
	"path/filepath"
	"sync"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"

	"github.com/strongroom/strongroom/internal/csi/socket"
	"github.com/strongroom/strongroom/internal/csi/volume"
)

// Options configures a Driver.
type Options struct {
	Name       string // name of the CSIDriver object
	Node       string
	KubeletDir string // the kubelet's root directory; it must have the same path in this container as on the node
	Version    string // version of this binary
	Defaults   volume.Spec
	Logger     hclog.Logger
}

// Driver mounts volumes.
type Driver struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedNodeServer
	Options

	pool    volume.Pool
	mu      sync.Mutex
	volumes map[string]*publishedVolume // keyed by the volume's path on the node
	busy    map[string]bool             // paths with a request in flight
	running sync.WaitGroup              // goroutines that close volumes
}

// New returns a driver.
func New(o Options) *Driver {
	return &Driver{Options: o, volumes: map[string]*publishedVolume{}, busy: map[string]bool{}}
}

// Run serves the kubelet until ctx is done. Volumes stay mounted after Run returns, and the next driver process keeps their files
// up to date.
func (d *Driver) Run(ctx context.Context) error {
	endpoint := filepath.Join(d.KubeletDir, "plugins", d.Name, "csi.sock")
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var serving sync.WaitGroup
	serve := func(path string, register func(*grpc.Server)) {
		serving.Go(func() { cancel(socket.Serve(ctx, path, register)) })
	}

	serve(endpoint, func(s *grpc.Server) {
		csi.RegisterIdentityServer(s, d)
		csi.RegisterNodeServer(s, d)
	})
	serve(filepath.Join(d.KubeletDir, "plugins_registry", d.Name+"-reg.sock"), func(s *grpc.Server) {
		registration.RegisterRegistrationServer(s, &Registrar{Name: d.Name, Endpoint: endpoint, Logger: d.Logger, Failed: cancel})
	})

	<-ctx.Done()
	serving.Wait()
	d.stopAll()

	if cause := context.Cause(ctx); cause != context.Canceled { //nolint:errorlint // a wrapped context.Canceled is a real error
		return cause
	}
	return nil
}

// stopAll stops updating all volumes. It revokes nothing, so pods can keep using their leases.
func (d *Driver) stopAll() {
	d.mu.Lock()
	for _, v := range d.volumes {
		d.running.Go(func() {
			v.stopWatching()
			v.release(false)
		})
	}
	d.mu.Unlock()
	d.running.Wait()
}

// GetPluginInfo implements csi.IdentityServer.
func (d *Driver) GetPluginInfo(context.Context, *csi.GetPluginInfoRequest) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: d.Name, VendorVersion: d.Options.Version}, nil
}

// GetPluginCapabilities implements csi.IdentityServer. The driver has no controller service.
func (d *Driver) GetPluginCapabilities(context.Context, *csi.GetPluginCapabilitiesRequest) (*csi.GetPluginCapabilitiesResponse, error) {
	return &csi.GetPluginCapabilitiesResponse{}, nil
}

// Probe implements csi.IdentityServer.
func (d *Driver) Probe(context.Context, *csi.ProbeRequest) (*csi.ProbeResponse, error) {
	return &csi.ProbeResponse{}, nil
}

// NodeGetInfo implements csi.NodeServer.
func (d *Driver) NodeGetInfo(context.Context, *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: d.Node}, nil
}

// NodeGetCapabilities implements csi.NodeServer. The driver, not the kubelet, applies the pod's fsGroup to the files.
func (d *Driver) NodeGetCapabilities(context.Context, *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	return &csi.NodeGetCapabilitiesResponse{Capabilities: []*csi.NodeServiceCapability{{
		Type: &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: csi.NodeServiceCapability_RPC_VOLUME_MOUNT_GROUP}},
	}}}, nil
}
