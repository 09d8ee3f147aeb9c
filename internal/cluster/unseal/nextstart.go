package unseal

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

var instanceRoute = rpc.Route[rpc.None, seal.Instance]{
	Method:  http.MethodGet,
	Path:    "/cluster/v1/instance",
	Timeout: 2 * time.Second,
}

// errFileChanged means that the running seal works, but one created from its current files does not.
var errFileChanged = errors.New("a file that the seal's stanza names has changed; correct it before this node restarts")

// Instance identifies this node until it stops.
func (s *sealManager) Instance() seal.Instance { return s.instance }

func (s *sealManager) serveInstance(_ context.Context, _ rpc.Request[rpc.None]) (seal.Instance, error) {
	return s.instance, nil
}

// isMember implements seal.MemberCheck. It skips unreachable members, so that one dead node does not fail every transit seal.
func (s *sealManager) isMember(ctx context.Context, instance seal.Instance) bool {
	if instance == s.instance {
		return true
	}

	m := s.node.Member()
	var found atomic.Bool
	var calls sync.WaitGroup
	for _, peer := range m.OtherMembers() {
		calls.Go(func() {
			got, err := instanceRoute.Call(ctx, m, peer.Address, rpc.None{})
			if err == nil && got == instance {
				found.Store(true)
			}
		})
	}

	calls.Wait()
	return found.Load()
}

// adoptSeals returns the seals of o, which from now on recognize this node's cluster.
func (s *sealManager) adoptSeals(o Options) *Seals {
	seals := newSeals(o)
	for _, n := range seals.Configured {
		seal.SetMemberCheck(n.Auto, s.isMember)
	}
	return seals
}

// checkMigrationTarget refuses a migration that can never succeed. The migration itself retries other failures.
func checkMigrationTarget(ctx context.Context, target seal.Auto) error {
	if err := seal.CheckNextStart(ctx, target); errors.Is(err, seal.ErrOwnCluster) {
		return engine.Invalidf("the seal was not migrated, because %v. "+
			"Restore this node's previous seal configuration, and restart it", err)
	}
	return nil
}

// checkNextStart returns the reason why n, which has just opened stored, would fail to do so after a restart.
func (s *sealManager) checkNextStart(ctx context.Context, n seal.Named, stored seal.Copy, isKey keyCheck) error {
	if err := seal.CheckNextStart(ctx, n.Auto); err != nil {
		return err
	}
	if !n.Source.NeedsRetest() {
		return nil
	}

	if err := s.checkReopened(ctx, n, stored, isKey); err != nil {
		return fmt.Errorf("%w: %w", errFileChanged, err)
	}
	return nil
}

// checkReopened opens stored with a new seal from n's source. The running seal keeps its working credentials.
func (s *sealManager) checkReopened(ctx context.Context, n seal.Named, stored seal.Copy, isKey keyCheck) error {
	auto, err := n.Source.Open()
	if err != nil {
		return fmt.Errorf("%w: %v", seal.ErrSettings, err)
	}

	n.Auto = auto
	defer s.closeSeals([]seal.Named{n}, nil)

	key, _, err := s.unwrapAny(ctx, n, []seal.Copy{stored}, isKey)
	clear(key)
	if err != nil {
		return err
	}

	seal.SetMemberCheck(auto, s.isMember)
	return seal.CheckNextStart(ctx, auto)
}

// explainCorrected replaces err if n has the wrong key, but its files now have the right one.
func (s *sealManager) explainCorrected(ctx context.Context, n seal.Named, stored seal.Copy, isKey keyCheck, err error) error {
	if !errors.Is(err, secret.ErrOpen) || !n.Source.HasChanged() {
		return err
	}

	if reopenErr := s.checkReopened(ctx, n, stored, isKey); reopenErr != nil {
		return err
	}
	return fmt.Errorf("the seal's files now have the right key, but an unsealed node does not reread them; "+
		"restart this node once the other nodes are ready: %w", secret.ErrOpen)
}

// explainUnreachable replaces err if the transit server that seems sealed is a node of this cluster.
func explainUnreachable(ctx context.Context, n seal.Named, err error) error {
	if n.Type != "transit" || !errors.Is(err, seal.ErrUnreachable) {
		return err
	}

	if cause := seal.CheckNextStart(ctx, n.Auto); errors.Is(cause, seal.ErrOwnCluster) {
		return cause
	}
	return err
}
