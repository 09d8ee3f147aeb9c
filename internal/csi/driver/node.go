package driver

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/csi/pod"
	"github.com/strongroom/strongroom/internal/csi/volume"
)

const (
	// mountTimeout limits how long a new pod waits for its files. After a timeout, the kubelet retries the mount.
	mountTimeout = 20 * time.Second
	// refreshInterval is how often secrets without a lease are reread, in case the server sends no events.
	refreshInterval = 5 * time.Minute
	// groupMode is the default mode of files that belong to the pod's fsGroup.
	groupMode = 0o640
)

// publishedVolume is a volume that is mounted for a pod.
type publishedVolume struct {
	*volume.Volume
	path      string
	group     int    // the pod's fsGroup, or -1
	certStamp string // the value of Spec.CertStamp when the volume was opened
	tokens    pod.TokenStore
	logger    hclog.Logger
	lastSum   [sha256.Size]byte // hash of the files last written

	stop    chan struct{}
	running sync.WaitGroup
}

// NodePublishVolume implements csi.NodeServer. The kubelet calls it again regularly for each mounted volume, with new service
// account tokens.
func (d *Driver) NodePublishVolume(ctx context.Context, r *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	path := r.GetTargetPath()
	if !filepath.IsAbs(path) || r.GetVolumeId() == "" || r.GetVolumeCapability() == nil {
		return nil, status.Error(codes.InvalidArgument, "the request needs a volume ID, an absolute target path and a volume capability")
	}

	unlock, err := d.lockPath(path)
	if err != nil {
		return nil, err
	}
	defer unlock()

	tokens := r.GetVolumeContext()[pod.TokensAttribute]
	if sent := r.GetSecrets()[pod.TokensAttribute]; sent != "" {
		tokens = sent // the kubelet sends tokens here if the CSIDriver object sets serviceAccountTokenInSecrets
	}

	d.mu.Lock()
	existing := d.volumes[path]
	d.mu.Unlock()

	candidate, spec, err := d.prepare(r)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if err := candidate.tokens.Put(tokens); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}

	if existing != nil {
		if existing.certStamp == spec.CertStamp {
			_ = existing.tokens.Put(tokens) // cannot fail: candidate.tokens.Put accepted the same tokens above
			return &csi.NodePublishVolumeResponse{}, nil
		}
		existing.logger.Info("the TLS certificates have changed: logging in again")
		d.removeVolume(existing, false)
	}

	if err := d.publish(ctx, candidate, spec); err != nil {
		candidate.logger.Error("failed to mount a volume", "role", spec.Role, "error", err)
		return nil, status.Errorf(codes.FailedPrecondition, "role %s: %v", spec.Role, err)
	}
	return &csi.NodePublishVolumeResponse{}, nil
}

// lockPath marks path as busy until unlock is called. It returns an error if path is already busy.
func (d *Driver) lockPath(path string) (unlock func(), err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.busy[path] {
		return nil, status.Error(codes.Aborted, "another request for this volume is in progress")
	}

	d.busy[path] = true
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.busy, path)
	}, nil
}

// prepare validates a request, and returns the volume that it describes, not yet mounted.
func (d *Driver) prepare(r *csi.NodePublishVolumeRequest) (*publishedVolume, volume.Spec, error) {
	attributes := r.GetVolumeContext()
	boundPod, err := pod.FromAttributes(attributes)
	if err != nil {
		return nil, volume.Spec{}, err
	}

	v := &publishedVolume{
		path:   r.GetTargetPath(),
		group:  -1,
		logger: d.Logger.With("pod", boundPod.Namespace+"/"+boundPod.Name),
		stop:   make(chan struct{}),
	}
	defaults := d.Defaults
	if group := r.GetVolumeCapability().GetMount().GetVolumeMountGroup(); group != "" {
		v.group, err = strconv.Atoi(group)
		if err != nil {
			return nil, volume.Spec{}, err
		}
		defaults.Mode = groupMode
	}

	if attributes["csi.storage.k8s.io/ephemeral"] != "true" {
		return nil, volume.Spec{}, errors.New("this driver does not support persistent volumes: use an inline csi volume in the pod")
	}
	if !r.GetReadonly() {
		return nil, volume.Spec{}, errors.New("add readOnly: true to the pod's csi volume: the volume's files are managed by the driver")
	}

	spec, err := volume.ParseInline(attributes, defaults)
	if err != nil {
		return nil, volume.Spec{}, err
	}
	if err := d.pool.Join(&spec, boundPod.Namespace); err != nil {
		return nil, volume.Spec{}, err
	}
	v.certStamp = spec.CertStamp
	return v, spec, nil
}

// publish mounts a volume and writes its files. If a previous driver process has already mounted the volume, the existing
// files stay until newer ones are available.
func (d *Driver) publish(ctx context.Context, v *publishedVolume, spec volume.Spec) (err error) {
	token := func(context.Context) (string, error) {
		if token, _ := v.tokens.Get(spec.Audience); token != "" {
			return token, nil
		}
		return "", errors.New("the kubelet sends no token for the audience " + strconv.Quote(spec.Audience) +
			": add that audience to tokenRequests in the CSIDriver object")
	}

	releaseSlot, err := spec.AcquireSlot(ctx)
	if err != nil {
		return err
	}
	defer releaseSlot()

	wasMounted, err := mount(v.path)
	if err != nil {
		return err
	}

	v.Volume, err = volume.Open(spec, token, volume.Options{WatchEvents: true, Interval: refreshInterval}, v.logger)
	if err != nil {
		if !wasMounted {
			err = errors.Join(err, unmount(v.path))
		}
		return err
	}

	if !hasFiles(v.path) { // a previous process may have crashed right after mounting
		if err := v.writeInitialFiles(ctx); err != nil {
			err = errors.Join(err, v.Close(true))
			if !wasMounted {
				err = errors.Join(err, unmount(v.path))
			}
			return err
		}
	}

	v.running.Go(v.watch)
	d.mu.Lock()
	d.volumes[v.path] = v
	d.mu.Unlock()
	return nil
}

func (v *publishedVolume) writeInitialFiles(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, mountTimeout)
	defer cancel()

	files, err := v.Files(ctx)
	if err != nil {
		return err
	}
	return v.write(files)
}

// write replaces the files if they have changed.
func (v *publishedVolume) write(files []volume.File) error {
	text, err := json.Marshal(files)
	if err != nil {
		return err
	}

	sum := sha256.Sum256(text)
	clear(text)
	if sum == v.lastSum {
		return nil
	}

	if err := replaceFiles(v.path, files, v.group); err != nil {
		return err
	}
	v.lastSum = sum
	return nil
}

// watch keeps the volume's files up to date. If a secret cannot be read, the files stay unchanged.
func (v *publishedVolume) watch() {
	lastLogged := ""
	for {
		select {
		case <-v.Changed():
		case <-v.stop:
			return
		}

		err := v.writeCurrentFiles()
		if err == nil {
			lastLogged = ""
		} else if err.Error() != lastLogged {
			v.logger.Warn("failed to update a volume: keeping its current files", "error", err)
			lastLogged = err.Error()
		}
	}
}

func (v *publishedVolume) writeCurrentFiles() error {
	files, err := v.Current()
	if err != nil {
		return err
	}
	return v.write(files)
}

func (v *publishedVolume) stopWatching() {
	close(v.stop)
	v.running.Wait()
}

// release closes the volume, and optionally revokes its token.
func (v *publishedVolume) release(revoke bool) {
	if err := v.Close(revoke); err != nil {
		v.logger.Warn("failed to revoke a token: it stays valid until it expires", "error", err)
	}
}

// removeVolume stops updating a volume, then releases it in the background.
func (d *Driver) removeVolume(v *publishedVolume, revoke bool) {
	d.mu.Lock()
	delete(d.volumes, v.path)
	d.mu.Unlock()
	v.stopWatching()
	d.running.Go(func() { v.release(revoke) }) // do not block: the server may be unreachable
}

// NodeUnpublishVolume implements csi.NodeServer. It revokes the pod's token and leases.
func (d *Driver) NodeUnpublishVolume(_ context.Context, r *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	path := r.GetTargetPath()
	if !filepath.IsAbs(path) || r.GetVolumeId() == "" {
		return nil, status.Error(codes.InvalidArgument, "the request needs a volume ID and an absolute target path")
	}

	unlock, err := d.lockPath(path)
	if err != nil {
		return nil, err
	}
	defer unlock()

	d.mu.Lock()
	v := d.volumes[path]
	d.mu.Unlock()
	if v != nil {
		d.removeVolume(v, true)
	}

	if err := unmount(path); err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &csi.NodeUnpublishVolumeResponse{}, nil
}
