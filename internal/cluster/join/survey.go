package join

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
)

// EmptyHeader is set in the response to GET sys/init by a node without data. Its value identifies the process, so that a
// node with two addresses is counted once.
const EmptyHeader = "X-Strongroom-Empty"

// Survey is what the nodes of retry_join report about their data.
type Survey struct {
	Empty    int      // distinct nodes without data, including this one
	WithData []string // addresses of nodes that have data, sealed or not, or that a cluster has invited
	Unknown  []string // the other addresses, each with its error
	// DataSeen is true if a node has data now, or had data at an earlier survey and may be the one that does not respond.
	// Recovering a lost quorum stops the last node that has data.
	DataSeen bool
}

// EmptyID is this process's value of EmptyHeader.
func (j *Joiner) EmptyID() string { return j.emptyID }

// Survey asks every node of retry_join whether it has data. This node may be among them. It never asks an address that
// a request has named: a stranger's server could pose as an empty peer.
func (j *Joiner) Survey(ctx context.Context) Survey {
	j.surveying.Lock() // so that a slow survey cannot overwrite the result of a newer one
	defer j.surveying.Unlock()

	var s Survey
	var mu sync.Mutex
	var all sync.WaitGroup
	emptyIDs := map[string]bool{j.emptyID: true}
	asked := map[string]bool{}
	for _, t := range j.resolveAutoJoin(ctx, j.config.Targets) {
		address := strings.TrimSuffix(t.LeaderAPIAddr, "/")
		if asked[address] || j.isSelf(t) {
			continue
		}
		asked[address] = true

		all.Go(func() {
			initialized, id, err := askInitialized(ctx, t)

			mu.Lock()
			defer mu.Unlock()
			switch {
			case initialized:
				s.WithData = append(s.WithData, address)
			case err != nil:
				s.Unknown = append(s.Unknown, fmt.Sprintf("%s: %v", address, err))
			default:
				emptyIDs[id] = true
			}
		})
	}
	all.Wait()

	s.Empty = len(emptyIDs)
	slices.Sort(s.WithData)
	slices.Sort(s.Unknown)
	dataMayBeUnreachable := len(s.Unknown) > 0 && j.PeerHasData()
	s.DataSeen = len(s.WithData) > 0 || dataMayBeUnreachable

	if ctx.Err() == nil {
		j.lastSurvey.Store(&s)
	}
	return s
}

// PeerHasData reports whether a node of retry_join has data, as far as the last survey knows.
func (j *Joiner) PeerHasData() bool {
	s := j.lastSurvey.Load()
	return s != nil && s.DataSeen
}

// NextStep tells anyone who asks an uninitialized node what to do. It advises "operator init" only if no peer may have data.
func (j *Joiner) NextStep() string {
	if j.PeerHasData() {
		return "a node in retry_join already has data, and this node is waiting to join its cluster. " +
			"Start and unseal that cluster's nodes first"
	}

	s := j.lastSurvey.Load()
	hasTargets := len(j.targets()) > 0
	hasUnknownPeers := s == nil || len(s.Unknown) > 0 || j.order.Load() != nil
	if hasTargets && hasUnknownPeers {
		return "this node is waiting for its peers, which may already have data. " +
			"Start them, and check that this node can reach their API addresses"
	}
	return "run \"vault operator init\" on one node of the cluster. Each node needs a retry_join block for every node"
}

func askInitialized(ctx context.Context, t Target) (initialized bool, emptyID string, err error) {
	if t.Err != nil {
		return false, "", t.Err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(t.LeaderAPIAddr, "/")+"/v1/sys/init", nil)
	if err != nil {
		return false, "", err
	}
	req.Header.Set("X-Vault-Request", "true")

	resp, err := t.client().Do(req)
	if err != nil {
		return false, "", err
	}
	if resp.StatusCode != http.StatusOK {
		return false, "", readError(resp)
	}

	var status struct {
		Initialized bool `json:"initialized"`
	}
	if err := rpc.ReadResponse(resp, &status); err != nil {
		return status.Initialized, "", err
	}
	if status.Initialized {
		return true, "", nil
	}

	emptyID = resp.Header.Get(EmptyHeader)
	if emptyID == "" {
		return false, "", errors.New("the node did not confirm that its storage is empty: " +
			"either it has Raft data but no identity file, or it runs an older version")
	}
	return false, emptyID, nil
}

// AddressCount returns the number of distinct addresses in retry_join. known is false if it uses auto_join.
func (j *Joiner) AddressCount() (n int, known bool) {
	seen := map[string]bool{}
	for _, t := range j.config.Targets {
		if t.Resolve != nil {
			return 0, false
		}
		seen[strings.TrimSuffix(t.LeaderAPIAddr, "/")] = true
	}
	return len(seen), true
}
