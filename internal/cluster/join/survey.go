package join

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/cluster/member"
)

// EmptyHeader is set in the response to GET sys/init by a node without data. Its value identifies the process, so that a
// node with two addresses is counted once.
const EmptyHeader = "X-Strongroom-Empty"

// PeerStatus is what one address of retry_join reports.
type PeerStatus struct {
	Address     string
	Initialized bool   // it has data, sealed or not, or a cluster has invited it
	EmptyID     string // the value of EmptyHeader
	Err         error  // why it is unknown whether the node has data
}

// Survey asks every node of retry_join whether it has data. This node may be among them. It never asks an address that
// a request has named: a stranger's server could pose as an empty peer.
func (j *Joiner) Survey(ctx context.Context) []PeerStatus {
	targets := j.resolve(ctx, j.config.Targets)
	statuses := make([]PeerStatus, len(targets))
	var all sync.WaitGroup
	for i, t := range targets {
		all.Go(func() {
			statuses[i].Address = t.LeaderAPIAddr
			statuses[i].Initialized, statuses[i].EmptyID, statuses[i].Err = askInitialized(ctx, t)
		})
	}
	all.Wait()
	return statuses
}

func askInitialized(ctx context.Context, t Target) (initialized bool, emptyID string, err error) {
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
	if err := member.ReadAnswer(resp, &status); err != nil || status.Initialized {
		return status.Initialized, "", err
	}
	if emptyID = resp.Header.Get(EmptyHeader); emptyID == "" {
		return false, "", errors.New("the node did not confirm that its storage is empty: either it has Raft data but no identity file, or it runs an older version")
	}
	return false, emptyID, nil
}

// Addresses returns how many different addresses retry_join names. known is false if it also uses auto_join.
func (j *Joiner) Addresses() (n int, known bool) {
	seen := map[string]bool{}
	for _, t := range j.config.Targets {
		if t.Resolve != nil {
			return 0, false
		}
		seen[strings.TrimSuffix(t.LeaderAPIAddr, "/")] = true
	}
	return len(seen), true
}
