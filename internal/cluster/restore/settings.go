package restore

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/engine"
)

const (
	settingsPoll = 2 * time.Second
	volumeLag    = 2 * time.Minute // the longest that a kubelet usually takes to update a volume
)

// ErrRestart is passed to Node.Fail when the process must exit to get its corrected settings.
var ErrRestart = errors.New("exiting, so that Kubernetes restarts this server with the changed Helm values or Secret")

var errOutdated = errors.New("this server's settings are outdated")

// Change is how a pod's desired settings differ from those that its server started with. The zero value means not at all.
type Change struct {
	Text    string // what has changed, and what to do; anyone may read it
	Restart bool   // a restart of the container applies the change
	Trial   bool   // this server runs as production, but should be a trial
}

// FollowSettings restarts a server whose settings were corrected, until it joins a cluster or is first unsealed.
// Kubernetes does not: a rolling update waits for the last pod to be ready, and that pod waits for the first one's restore.
func (r *Restorer) FollowSettings(ctx context.Context) {
	if r.config.CheckSettings == nil {
		return
	}

	started := time.Now()
	for r.isRecovering() {
		if !r.hasCluster() {
			r.setJoinDelay(time.Since(started))
		} else if r.mayCreateCluster() && !r.config.Joiner.PeerHasData() {
			r.config.Joiner.Survey(ctx) // restart must know of that cluster even after its invitation has expired
		}
		r.sawData = r.sawData || r.config.Joiner.PeerHasData()

		change := r.config.CheckSettings(ctx)
		if change.Restart {
			obstacle := r.restart(ctx)
			change.Text += " " + obstacle
		}

		previous := r.changeText.Swap(change.Text)
		if change.Text != "" && change.Text != previous {
			r.config.Logger.Warn(change.Text)
		}

		if slept := timing.Sleep(ctx, settingsPoll); !slept {
			return
		}
	}
}

func (r *Restorer) isRecovering() bool {
	return r.config.Node.Member() == nil || r.config.Pending.record.Load() != nil
}

func (r *Restorer) mayCreateCluster() bool { return r.config.Founder && r.config.Node.Member() == nil }

// setJoinDelay gives a corrected Secret time to reach this pod too. A member never restarts itself, so it would keep the wrong credentials.
// The delay is no longer than the wait so far, so that a replacement node joins at once while the bucket is down.
func (r *Restorer) setJoinDelay(waited time.Duration) {
	if r.progress.hasFailed() {
		r.joinAfter.Store(new(time.Now().Add(min(waited, volumeLag))))
	} else {
		r.joinAfter.Store(nil)
	}
}

// DelaysJoin reports whether an auto seal must not make this node join its cluster yet.
func (r *Restorer) DelaysJoin() bool {
	after := r.joinAfter.Load()
	return after != nil && time.Now().Before(*after) && r.config.Node.Member() == nil
}

// restart makes the process exit, or returns why it must not.
func (r *Restorer) restart(ctx context.Context) (obstacle string) {
	c := r.config
	if locked := r.uploading.TryLock(); !locked {
		return "This server restarts after the upload of a snapshot."
	}
	defer r.uploading.Unlock()

	release, err := c.Lock.Acquire(ctx)
	if err != nil {
		return ""
	}
	defer release()

	if !r.isRecovering() {
		return `To apply the change, check with "vault operator doctor" that the other nodes are ready. Only then delete this pod.`
	}
	if shares, _ := c.Seals.Progress(); shares > 0 {
		return `A restart would discard the key shares entered so far. Enter the rest, or run "vault operator unseal -reset".`
	}

	// With fewer replicas, the next process would not ask the peer that has the newest data.
	if r.mayCreateCluster() {
		peers := c.Joiner.Survey(ctx)
		peerIsGone := r.sawData && c.Source != nil && peers.Empty < c.Source.Nodes // auto_join does not list a deleted pod
		if peers.DataSeen || peerIsGone || r.hasCluster() {
			return "This server does not restart itself, because another node has data that may be newer than the backup. " +
				"To apply the change anyway, delete this pod."
		}
	}

	c.Node.Fail(ErrRestart)
	<-ctx.Done() // keep the locks, so that the exit interrupts no init, restore or unseal
	return ""
}

// checkReady allows a restore from the bucket only with empty peers and current settings.
func (r *Restorer) checkReady(ctx context.Context) error {
	if err := r.checkPeers(ctx); err != nil {
		return err
	}

	if check := r.config.CheckSettings; check != nil && check(ctx) != (Change{}) {
		r.progress.setReason("its settings may be outdated", nil)
		return errOutdated
	}
	return nil
}

// checkTrial keeps restored data sealed on a production server that should be a trial.
func (p *Pending) checkTrial(ctx context.Context) error {
	if p.checkSettings == nil {
		return nil
	}

	if change := p.checkSettings(ctx); change.Trial {
		return engine.Errorf(engine.Unavailable, "%s", change.Text)
	}
	return nil
}

// SettingsWarning says why corrected settings do not apply yet, or is "".
func (r *Restorer) SettingsWarning() string {
	if r.config.CheckSettings == nil || !r.isRecovering() {
		return ""
	}
	if text, _ := r.changeText.Load().(string); text != "" {
		return text
	}

	if r.hasCluster() && r.DelaysJoin() {
		return "This server could not use the bucket, so it waits up to two minutes for corrected settings before it joins the cluster."
	}
	if status := r.Status(); status != nil && status.State == Waiting {
		return "If you correct the Helm values or the Secret, this server notices within two minutes. " +
			"Then delete any server pod that still cannot start."
	}
	return ""
}

// Retry ends the pause after a failed restore.
func (r *Restorer) Retry() {
	select {
	case r.progress.wake <- struct{}{}:
	default:
	}
}
