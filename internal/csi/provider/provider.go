// Package provider implements a provider for the Secrets Store CSI driver. The driver calls the provider to get the content of a
// pod's volume.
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
	// mountTimeout limits the duration of one Mount request. After a timeout, the driver retries.
	mountTimeout = 20 * time.Second
	// eventTimeout bounds how long a Mount call waits while it records a Kubernetes Event.
	eventTimeout = 5 * time.Second
	// sweepInterval is how often to check for deleted pods.
	sweepInterval = 30 * time.Second
	// never disables periodic reads. The provider rereads the secrets on each request from the driver instead.
	never = 24 * 365 * time.Hour
)

// Options configures a Provider.
type Options struct {
	Defaults   volume.Spec
	Version    string       // version of this binary
	Kube       *kube.Client // creates service account tokens; if nil, the driver must send them
	MaxVolumes int          // maximum number of volumes that stay logged in; volumes over this limit do not renew their leases
	Versioner  *Versioner
	Logger     hclog.Logger
}

// Provider supplies the files of volumes. It keeps each pod logged in and renews the pod's leases until the volume is deleted.
type Provider struct {
	v1alpha1.UnimplementedCSIDriverProviderServer
	Options

	pool    volume.Pool
	mu      sync.Mutex
	volumes map[string]*cachedVolume // keyed by the volume's path on the node
}

// cachedVolume is a volume that keeps its token between mount requests.
type cachedVolume struct {
	*volume.Volume
	namespace  string            // of the pod
	specHash   [sha256.Size]byte // hash of the volume's Spec
	tokenStore *pod.TokenStore
	mu         sync.Mutex // serializes requests
}

// New returns a provider. The caller must also call Run.
func New(o Options) *Provider {
	return &Provider{Options: o, volumes: map[string]*cachedVolume{}}
}

// Version implements v1alpha1.CSIDriverProviderServer.
func (p *Provider) Version(context.Context, *v1alpha1.VersionRequest) (*v1alpha1.VersionResponse, error) {
	return &v1alpha1.VersionResponse{Version: "v1alpha1", RuntimeName: "strongroom", RuntimeVersion: p.Options.Version}, nil
}

// Mount implements v1alpha1.CSIDriverProviderServer. It returns the full content of a volume, both for a new pod and whenever the
// driver polls for changes.
func (p *Provider) Mount(ctx context.Context, r *v1alpha1.MountRequest) (*v1alpha1.MountResponse, error) {
	var parameters map[string]string
	if err := json.Unmarshal([]byte(r.GetAttributes()), &parameters); err != nil {
		return nil, status.Error(codes.InvalidArgument, "the attributes in the driver's request are not valid JSON")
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
	if len(warnings) > 0 && len(r.GetCurrentObjectVersion()) == 0 { // warn only at the first mount, not at each rotation
		p.warn(ctx, boundPod, "SecretProviderClass "+parameters["secretProviderClass"]+": "+strings.Join(warnings, "; "), logger)
	}

	files, err := p.loadFiles(ctx, request{r.GetTargetPath(), boundPod, parameters[pod.TokensAttribute], spec}, logger)
	if err != nil {
		logger.Error("failed to read the secrets of a volume", "role", spec.Role, "error", err)
		return nil, status.Errorf(codes.FailedPrecondition, "role %s: %v", spec.Role, err)
	}
	return p.mountResponse(ctx, files), nil
}

// warn logs a warning about ignored settings. It also records a Kubernetes Event on the pod, so that the manifest's author sees the
// warning.
func (p *Provider) warn(ctx context.Context, boundPod kube.BoundPod, message string, logger hclog.Logger) {
	logger.Warn(message)
	if p.Kube == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	object := kube.Object{APIVersion: "v1", Kind: "Pod", Namespace: boundPod.Namespace, Name: boundPod.Name, UID: boundPod.UID}
	if err := p.Kube.Warn(ctx, object, "vault-csi-provider", "IgnoredParameters", message); err != nil {
		logger.Warn("cannot record a Kubernetes Event on the pod", "error", err)
	}
}

type request struct {
	path   string // path of the volume on the node
	pod    kube.BoundPod
	tokens string // the pod's service account tokens
	spec   volume.Spec
}

// tokenSource gets the pod's service account token from the latest mount request, or else from Kubernetes.
func (p *Provider) tokenSource(r request, tokenStore *pod.TokenStore) volume.TokenFunc {
	return func(ctx context.Context) (string, error) {
		// A token that was already used may have expired, so a new one is better.
		token, fresh := tokenStore.Get(r.spec.Audience)
		canCreate := p.Kube != nil
		preferSent := fresh || !canCreate
		if token != "" && preferSent {
			return token, nil
		}

		if !canCreate {
			return "", fmt.Errorf("the driver sends no token for the audience %q: "+
				"add that audience to tokenRequests in the driver's CSIDriver object", r.spec.Audience)
		}
		return p.Kube.CreateToken(ctx, r.pod, r.spec.Audience)
	}
}

func (p *Provider) loadFiles(ctx context.Context, r request, logger hclog.Logger) ([]volume.File, error) {
	if err := checkPaths(r.spec.Server, p.Defaults.Server, r.path); err != nil {
		return nil, err
	}
	if err := p.pool.Join(&r.spec, r.pod.Namespace); err != nil {
		return nil, err
	}

	text, err := json.Marshal(r.spec)
	if err != nil {
		return nil, err
	}
	specHash := sha256.Sum256(text)

	p.mu.Lock()
	v := p.volumes[r.path]
	p.mu.Unlock()
	if v != nil && v.specHash == specHash {
		return v.refresh(ctx, r.tokens)
	}

	releaseSlot, err := r.spec.AcquireSlot(ctx)
	if err != nil {
		return nil, err
	}
	defer releaseSlot()

	v = &cachedVolume{namespace: r.pod.Namespace, specHash: specHash, tokenStore: new(pod.TokenStore)}
	if err := v.tokenStore.Put(r.tokens); err != nil {
		return nil, err
	}
	v.Volume, err = volume.Open(r.spec, p.tokenSource(r, v.tokenStore), volume.Options{Interval: never}, logger)
	if err != nil {
		return nil, err
	}

	files, err := v.Files(ctx)
	if err != nil {
		return nil, errors.Join(err, v.Close(true))
	}

	p.cacheVolume(r.path, v, logger)
	return files, nil
}

func (v *cachedVolume) refresh(ctx context.Context, tokens string) ([]volume.File, error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if err := v.tokenStore.Put(tokens); err != nil {
		return nil, err
	}
	if err := v.Refresh(ctx); err != nil {
		return nil, errors.New("the server is not responding")
	}
	return v.Files(ctx)
}

// cacheVolume caches v, keyed by path, until the directory at path is deleted. If v replaces a cached volume, the old volume's
// leases are not revoked.
func (p *Provider) cacheVolume(path string, v *cachedVolume, logger hclog.Logger) {
	_, statErr := os.Stat(path)
	dirExists := statErr == nil

	p.mu.Lock()
	displaced := p.volumes[path]
	isFull := len(p.volumes) >= p.MaxVolumes
	if dirExists && displaced == nil && isFull {
		displaced = p.evictFor(v.namespace)
	}

	var toClose *cachedVolume
	hasRoom := displaced != nil || !isFull
	if dirExists && hasRoom {
		p.volumes[path] = v
		toClose = displaced
	} else {
		logger.Warn("cannot cache the pod's login: the pod's leases will not be renewed, and will expire",
			"volumes", len(p.volumes), "error", statErr)
		toClose = v
	}
	p.mu.Unlock()

	if toClose != nil {
		p.closeVolume(toClose, false)
	}
}

// evictFor removes a volume of the namespace with the most, so that one namespace cannot stop the lease renewals of
// others. It returns nil if namespace already has its share. The caller holds p.mu.
func (p *Provider) evictFor(namespace string) *cachedVolume {
	counts := map[string]int{}
	most, candidate := 0, ""
	for path, v := range p.volumes {
		counts[v.namespace]++
		if counts[v.namespace] > most {
			most, candidate = counts[v.namespace], path
		}
	}
	if most <= counts[namespace]+1 { // with a lead of one, the two namespaces would only swap places
		return nil
	}

	evicted := p.volumes[candidate]
	delete(p.volumes, candidate)
	p.Logger.Warn("the login cache is full, so a volume's leases will expire: raise -cache-size",
		"namespace", evicted.namespace, "path", candidate)
	return evicted
}

func (p *Provider) closeVolume(v *cachedVolume, revoke bool) {
	if err := v.Close(revoke); err != nil {
		p.Logger.Warn("failed to revoke a token: it stays valid until it expires", "error", err)
	}
}

// Run revokes the leases of deleted pods, and returns when ctx is done. When Run stops, it does not revoke the leases of pods that
// still exist.
func (p *Provider) Run(ctx context.Context) {
	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	var sweeps sync.WaitGroup
	defer sweeps.Wait()

	for {
		select {
		case <-ticker.C:
			sweeps.Go(p.sweep)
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

// sweep closes each volume whose directory on the node has been deleted, and revokes that volume's leases.
// No namespace waits for another's server.
func (p *Provider) sweep() {
	p.mu.Lock()
	gone := map[string][]*cachedVolume{}
	for path, v := range p.volumes {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			gone[v.namespace] = append(gone[v.namespace], v)
			delete(p.volumes, path)
		}
	}
	p.mu.Unlock()

	var namespaces sync.WaitGroup
	for _, volumes := range gone {
		namespaces.Go(func() {
			for _, v := range volumes {
				p.closeVolume(v, true)
			}
		})
	}
	namespaces.Wait()
}

// mountResponse gives each file a version that reveals nothing about its content.
func (p *Provider) mountResponse(ctx context.Context, files []volume.File) *v1alpha1.MountResponse {
	r := &v1alpha1.MountResponse{}
	for _, f := range files {
		r.Files = append(r.Files, &v1alpha1.File{Path: f.Name, Mode: int32(f.Mode), Contents: f.Content}) //nolint:gosec // at most 0777
		r.ObjectVersion = append(r.ObjectVersion, &v1alpha1.ObjectVersion{Id: f.Name, Version: p.Versioner.version(ctx, f)})
	}
	return r
}
