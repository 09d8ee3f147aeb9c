package volumeimport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/engine"
)

// peerSurvey holds the responses of the members of Vault's cluster.
type peerSurvey struct {
	newest    peer
	responses map[string]peer // by node ID, including this node
}

// peer is a member of Vault's cluster, together with its response to the status request.
type peer struct {
	raftMember
	status status
	err    error
	self   bool
}

// pollMembers requests the Raft position of every member of Vault's cluster. This node's member list may be out of date. So if a
// peer has newer data, pollMembers also polls the members on that peer's list.
func (v *Volume) pollMembers(ctx context.Context, self LocalNode) *peerSurvey {
	local := v.status(self)
	s := &peerSurvey{newest: peer{raftMember: raftMember{ID: local.NodeID}, status: local, self: true}}
	s.responses = map[string]peer{local.NodeID: s.newest}
	if len(local.Members) == 1 { // a sole member can only be this node, even if the node's ID has changed
		s.responses[local.Members[0].ID] = s.newest
	}

	for {
		var round []peer
		for _, m := range s.newest.status.Members {
			if _, polled := s.responses[m.ID]; !polled {
				round = append(round, peer{raftMember: m})
			}
		}
		if len(round) == 0 {
			return s
		}

		var wg sync.WaitGroup
		for i := range round {
			wg.Go(func() { round[i].status, round[i].err = v.data.fetchStatus(ctx, round[i].raftMember) })
		}
		wg.Wait()

		for _, p := range round {
			s.responses[p.ID] = p
			if p.err == nil && p.status.Last.after(s.newest.status.Last) {
				s.newest = p
			}
		}
	}
}

// checkSafeToImport returns an error if the import might miss newer data or create a second cluster. lost lists the -lost-node IDs.
func (s *peerSurvey) checkSafeToImport(lost []string) error {
	var blockers, missing, flags []string
	dataDiffers := false
	for _, p := range s.sortedPeers() {
		if reason := p.blockingReason(); reason != "" {
			blockers = append(blockers, fmt.Sprintf("  %s at %s: %s", p.ID, p.Address, reason))
			continue
		}

		isMissing := s.newest.status.hasMember(p.ID) && p.err != nil
		if isMissing && !slices.Contains(lost, p.ID) {
			missing = append(missing, fmt.Sprintf("  %s at %s: %v", p.ID, p.Address, p.err))
			flags = append(flags, "-lost-node="+p.ID)
			dataDiffers = dataDiffers || errors.Is(p.err, errDifferentData)
		}
	}
	if len(blockers) > 0 {
		return engine.Invalidf("nothing was imported, because the cluster is in use on another node:\n%s", strings.Join(blockers, "\n"))
	}

	for _, id := range lost {
		p, known := s.responses[id]
		if !known {
			return engine.Invalidf("nothing was imported: node %q was specified as lost, but is not a member of the Vault cluster", id)
		}
		if p.err == nil {
			return engine.Invalidf("nothing was imported: node %q responds, so it is not lost. "+
				"Run the command again without -lost-node for that node", id)
		}
	}

	if len(missing) > 0 {
		risk, _ := s.assessDataLoss()
		advice := "Start Strongroom on those nodes with their existing cluster addresses, " +
			"and run the command again.\nIf those nodes are permanently lost and nobody has run the import on any of them"
		if dataDiffers {
			advice = "First run the command with Vault's latest keys on another node that responds. " +
				"If that node accepts the keys, continue the import there.\n" +
				"If the keys work only on this node, and the nodes that do not respond are permanently lost"
		}
		return engine.Invalidf("nothing was imported, because these nodes may have newer data:\n%s\n%s, add %s. %s",
			strings.Join(missing, "\n"), advice, strings.Join(flags, " "), risk)
	}
	return nil
}

// blockingReason returns why the peer's state prevents an import, or "". Such a state prevents the import even if the
// -lost-node flag names the peer.
func (p peer) blockingReason() string {
	switch {
	case p.self:
		return ""
	case errors.Is(p.err, errOtherProcess):
		return "it still runs Vault or another process. Replace that process with Strongroom, and run the command again."
	case errors.Is(p.err, errAlreadyMember):
		return "it belongs to a Strongroom cluster, or is creating one. " +
			"Unseal that node, then unseal this node so that it joins that cluster. " +
			"If this node has no retry_join, run \"vault operator raft join\" here first."
	case p.status.Importing:
		return "another import is running on that node. If both imports fail, run the command again on only one node."
	case p.status.Stale:
		return "it has out-of-date data from an earlier import. Run \"vault status\" on that node and follow the instructions."
	}
	return ""
}

// assessDataLoss describes which writes would be lost if the import proceeded without the nodes that did not respond. Raft
// acknowledges a write once a majority of the voters have logged it, so any majority includes a node that has the write.
func (s *peerSurvey) assessDataLoss() (text string, mayLoseWrites bool) {
	var voters, responded int
	hasUnreadableLog := false
	for _, m := range s.newest.status.Members {
		if m.NonVoter {
			continue
		}

		voters++
		if p := s.responses[m.ID]; p.err == nil {
			responded++
			hasUnreadableLog = hasUnreadableLog || p.status.NoLog
		}
	}

	last := s.newest.status.Last.Index
	switch {
	case responded <= voters/2:
		return fmt.Sprintf("Only %d of %d voters responded. "+
			"Everything that Vault wrote after Raft index %d is lost, including revocations.",
			responded, voters, last), true
	case hasUnreadableLog && responded < voters: // a missing voter may be the leader, whose vault.db has every acknowledged write
		return fmt.Sprintf("Vault's Raft log cannot be read. Writes after Raft index %d may be lost, including revocations.", last), true
	}
	return fmt.Sprintf("%d of %d voters responded. That is a majority, so no write that Vault acknowledged is lost.",
		responded, voters), false
}

func (s *peerSurvey) sortedPeers() []peer {
	var peers []peer
	for _, p := range s.responses {
		peers = append(peers, p)
	}
	slices.SortFunc(peers, func(a, b peer) int { return strings.Compare(a.ID, b.ID) })
	return peers
}

// AnnounceCluster sends the new cluster's address to the peers, so that they can join without a retry_join block. A peer that misses the
// message can still join through retry_join or "vault operator raft join".
func (s *Source) AnnounceCluster(ctx context.Context, apiAddr string) {
	message, _ := json.Marshal(joinRequest{APIAddr: apiAddr}) // encoding a string cannot fail
	var wg sync.WaitGroup
	for _, p := range s.survey.responses {
		if p.self || p.err != nil {
			continue
		}

		wg.Go(func() {
			body, err := s.volume.data.doRequest(ctx, http.MethodPost, p.Address, joinPath, bytes.NewReader(message))
			if err != nil {
				return
			}
			body.Close()
		})
	}
	wg.Wait()
}
