package driver

import (
	"context"
	"fmt"

	"github.com/hashicorp/go-hclog"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"
)

// Registrar registers a driver with the kubelet, which watches its plugins_registry directory for sockets.
type Registrar struct {
	registration.UnimplementedRegistrationServer
	Name, Endpoint string // the driver's name, and its socket path as the kubelet sees it
	Logger         hclog.Logger
	Failed         func(error)
}

// GetInfo implements registration.RegistrationServer.
func (r *Registrar) GetInfo(context.Context, *registration.InfoRequest) (*registration.PluginInfo, error) {
	return &registration.PluginInfo{
		Type:              registration.CSIPlugin,
		Name:              r.Name,
		Endpoint:          r.Endpoint,
		SupportedVersions: []string{"1.0.0"},
	}, nil
}

// NotifyRegistrationStatus implements registration.RegistrationServer.
func (r *Registrar) NotifyRegistrationStatus(
	_ context.Context, status *registration.RegistrationStatus,
) (*registration.RegistrationStatusResponse, error) {
	if status.GetPluginRegistered() {
		r.Logger.Info("registered the driver with the kubelet", "name", r.Name)
	} else {
		r.Failed(fmt.Errorf("the kubelet rejected the driver %s: %s", r.Name, status.GetError()))
	}
	return &registration.RegistrationStatusResponse{}, nil
}
