// Package provider owns the service that the Secrets Store CSI driver asks for the content of a pod's volume.
package provider

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"

	"github.com/strongroom/strongroom/internal/csi/pod"
	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/internal/kube"
)

const (
	// mountTimeout bounds one answer. The driver asks again.
	mountTimeout = 20 * time.Second
	// eventTimeout bounds how long a mount waits for its event.
	eventTimeout = 5 * time.Second
	// sweepInterval lies between two looks which pods are gone.
	sweepInterval = 30 * time.Second
	// never is an interval of reads that the driver asks for.
	never = 24 * 365 * time.Hour
)

// Options say what a Provider works with.
type Options struct {
	Defaults   volume.Spec
	Version    string       // of this program
	Kube       *kube.Client // makes tokens of service accounts that the driver has not sent; nil: they must come with the request
	MaxVolumes int          // volumes whose login is kept; of others, leases end by themselves
	Seal       *Seal
	Logger     hclog.Logger
}

// Provider fills volumes. It keeps the login of each pod, and renews what that was lent, until the pod's volume is gone.
type Provider struct {
	v1alpha1.UnimplementedCSIDriverProviderServer
	Options

	pool    volume.Pool
	mu      sync.Mutex
	volumes map[string]*cachedVolume // by their path on the node
}

// cachedVolume is a volume that has been filled.
type cachedVolume struct {
	*volume.Volume
	sum        [sha256.Size]byte // of what it was asked to hold
	tokenStore *pod.TokenStore
	mu         sync.Mutex // one request at a time
}

// New makes a provider. Run has to run beside it.
func New(o Options) *Provider {
	return &Provider{Options: o, volumes: map[string]*cachedVolume{}}
}

// Version implements the service.
func (p *Provider) Version(context.Context, *v1alpha1.VersionRequest) (*v1alpha1.VersionResponse, error) {
	return &v1alpha1.VersionResponse{Version: "v1alpha1", RuntimeName: "strongroom", RuntimeVersion: p.Options.Version}, nil
}

// Mount implements the service: it answers with the whole content of a volume, for a new pod and whenever the driver looks for changes.
func (p *Provider) Mount(ctx context.Context, r *v1alpha1.MountRequest) (*v1alpha1.MountResponse, error) {
	var parameters map[string]string
	if json.Unmarshal([]byte(r.GetAttributes()), &parameters) != nil {
		return nil, status.Error(codes.InvalidArgument, "the driver's request has no parameters in JSON")
	}
	boundPod, err := pod.FromAttributes(parameters)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	logger := p.Logger.With("pod", boundPod.Namespace+"/"+boundPod.Name)
	spec, warnings, err := volume.ParseClass(parameters, p.Defaults)
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "SecretProviderClass %s: %v", parameters["secretProviderClass"], err)
	}
	ctx, cancel := context.WithTimeout(ctx, mountTimeout)
	defer cancel()
	if len(warnings) > 0 && len(r.GetCurrentObjectVersion()) == 0 { // at the first mount, not at each rotation
		p.warn(ctx, boundPod, "SecretProviderClass "+parameters["secretProviderClass"]+": "+strings.Join(warnings, "; "), logger)
	}
	files, err := p.loadFiles(ctx, request{r.GetTargetPath(), boundPod, parameters[pod.TokensAttribute], spec}, logger)
	if err != nil {
		logger.Error("a volume cannot be filled", "role", spec.Role, "error", err)
		return nil, status.Errorf(codes.FailedPrecondition, "role %s: %v", spec.Role, err)
	}
	return p.mountResponse(ctx, files), nil
}

// warn reports ignored settings in the log and in an event of the pod, where the manifest's author looks.
func (p *Provider) warn(ctx context.Context, boundPod kube.BoundPod, message string, logger hclog.Logger) {
	logger.Warn(message)
	if p.Kube == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	object := kube.Object{APIVersion: "v1", Kind: "Pod", Namespace: boundPod.Namespace, Name: boundPod.Name, UID: boundPod.UID}
	if err := p.Kube.Warn(ctx, object, "vault-csi-provider", "IgnoredParameters", message); err != nil {
		logger.Warn("an event could not be recorded", "error", err)
	}
}

// request is what the driver asks for.
type request struct {
	path   string // of the volume, on the node
	pod    kube.BoundPod
	tokens string // of its service account
	spec   volume.Spec
}

// tokenSource gives a tokenSource of the pod's service account: the one that came with the latest request, or a new one.
func (p *Provider) tokenSource(r request, tokenStore *pod.TokenStore) volume.TokenFunc {
	return func(ctx context.Context) (string, error) {
		token, fresh := tokenStore.Get(r.spec.Audience)
		if token != "" && (fresh || p.Kube == nil) {
			return token, nil
		}
		if p.Kube == nil {
			return "", fmt.Errorf("the driver sends no token for the audience %q: add it to tokenRequests in its CSIDriver object", r.spec.Audience)
		}
		return p.Kube.CreateToken(ctx, r.pod, r.spec.Audience)
	}
}

// loadFiles gives the files of a volume.
func (p *Provider) loadFiles(ctx context.Context, r request, logger hclog.Logger) ([]volume.File, error) {
	if err := p.pool.Join(&r.spec); err != nil {
		return nil, err
	}
	text, err := json.Marshal(r.spec)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	p.mu.Lock()
	v := p.volumes[r.path]
	p.mu.Unlock()
	if v != nil && v.sum == sum {
		return v.refresh(ctx, r.tokens)
	}
	done, err := r.spec.AcquireSlot(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	v = &cachedVolume{sum: sum, tokenStore: new(pod.TokenStore)}
	if err := v.tokenStore.Put(r.tokens); err != nil {
		return nil, err
	}
	if v.Volume, err = volume.Open(r.spec, p.tokenSource(r, v.tokenStore), volume.Options{Interval: never}, logger); err != nil {
		return nil, err
	}
	files, err := v.Files(ctx)
	if err != nil {
		return nil, errors.Join(err, v.Close(true))
	}
	p.cacheVolume(r.path, v, logger)
	return files, nil
}

// refresh gives the files as they are now.
func (v *cachedVolume) refresh(ctx context.Context, tokens string) ([]volume.File, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.tokenStore.Put(tokens); err != nil {
		return nil, err
	}
	if err := v.Refresh(ctx); err != nil {
		return nil, errors.New("the server does not answer")
	}
	return v.Files(ctx)
}

// cacheVolume stores v as the volume at path until path is gone. Leases of the volume that it replaces are not revoked.
func (p *Provider) cacheVolume(path string, v *cachedVolume, logger hclog.Logger) {
	_, err := os.Stat(path)
	p.mu.Lock()
	evicted := p.volumes[path]
	if err == nil && (evicted != nil || len(p.volumes) < p.MaxVolumes) {
		p.volumes[path] = v
	} else {
		logger.Warn("the login is not kept: what the pod was lent ends by itself", "volumes", len(p.volumes), "error", err)
		evicted = v
	}
	p.mu.Unlock()
	if evicted != nil {
		p.closeVolume(evicted, false)
	}
}

func (p *Provider) closeVolume(v *cachedVolume, revoke bool) {
	if err := v.Close(revoke); err != nil {
		p.Logger.Warn("a login could not be revoked: it ends by itself", "error", err)
	}
}

// Run revokes the leases of pods that are gone, until ctx ends. The leases of all other pods then expire by themselves.
func (p *Provider) Run(ctx context.Context) {
	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.sweep()
		case <-ctx.Done():
			p.mu.Lock()
			defer p.mu.Unlock()
			for _, v := range p.volumes {
				p.closeVolume(v, false)
			}
			return
		}
	}
}

// sweep ends the volumes whose path is gone.
func (p *Provider) sweep() {
	p.mu.Lock()
	var gone []*cachedVolume
	for path, v := range p.volumes {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			gone = append(gone, v)
			delete(p.volumes, path)
		}
	}
	p.mu.Unlock()
	for _, v := range gone {
		p.closeVolume(v, true)
	}
}

// mountResponse has the files, and a version of each that tells nothing of its content.
func (p *Provider) mountResponse(ctx context.Context, files []volume.File) *v1alpha1.MountResponse {
	r := &v1alpha1.MountResponse{}
	for _, f := range files {
		r.Files = append(r.Files, &v1alpha1.File{Path: f.Name, Mode: int32(f.Mode), Contents: f.Content}) //nolint:gosec // at most 0777
		r.ObjectVersion = append(r.ObjectVersion, &v1alpha1.ObjectVersion{Id: f.Name, Version: p.Seal.version(ctx, f)})
	}
	return r
}
