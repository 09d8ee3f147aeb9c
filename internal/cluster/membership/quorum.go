package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
)

// Raft uses a new list of voters before it commits it. If most of them cannot write, the change can be neither committed nor
// undone. So every member makes a write first.

// errDisputed keeps a change of voters from deciding between two histories. A new voter would repeat the leader's data,
// and a removal could turn the other history into a minority's.
var errDisputed = engine.Errorf(engine.Unavailable, "no node can join or leave while the voters have different histories, "+
	"and no majority has decided: run \"vault operator doctor\", and see docs/operations/data-mismatch.md")

// checkUndisputed also takes the members' word. A heartbeat tells a node of its fork, but the leader learns of it only with
// its next entries, and Raft delays those for seconds after that node was down.
func checkUndisputed(m *member.Member, states map[string]member.PeerState) error {
	for id, state := range states {
		if state.IsForked() {
			m.Store.RecordRival(id, state.Data.ForkHidden)
		}
	}

	if m.Store.IsHistoryDisputed() {
		return errDisputed
	}
	return nil
}

// testMembers returns the members that complete a test write, unless that write reveals an undecided fork.
func testMembers(ctx context.Context, m *member.Member, areEnough func([]string) bool) ([]string, error) {
	wrote, err := m.Store.TestMembers(ctx, areEnough)
	if err != nil {
		return nil, err
	}
	if m.Store.IsHistoryDisputed() {
		return nil, errDisputed
	}
	return wrote, nil
}

// checkRemoval returns an error if the cluster cannot do without the vote of id.
func (r *Roster) checkRemoval(ctx context.Context, m *member.Member, id string) error {
	states := r.reports.pollMembers(ctx, m)
	if err := checkUndisputed(m, states); err != nil {
		return err
	}

	remaining := votersWithout(m, id)
	unfit := map[string]string{}
	leaver, _ := m.FindMember(id)
	if leaver.Voter {
		unfit = findUnfit(states, remaining, id)
	}

	refusal := fmt.Sprintf("the cluster would lose quorum without %q, so it was not removed", id)
	if err := requireQuorum(ctx, m, remaining, unfit, refusal); err != nil {
		return err
	}

	if leaver.Voter && len(remaining) == 1 && m.Store.Verdict().SuspectSince != 0 { // a sole voter would confirm its own data
		return engine.Invalidf("%q was not removed, because the only other voter may hold wrong data: "+
			"see docs/operations/data-mismatch.md", id)
	}
	return nil
}

// findUnfit returns the problem of each voter that cannot stand in for the leaver. A voter that can still write, as on a full disk,
// is unfit only if the leaver is healthy.
func findUnfit(states map[string]member.PeerState, voters []string, leaver string) map[string]string {
	leaving, responds := states[leaver]
	isLeaverHealthy := responds && !leaving.Fault.IsStorage()

	unfit := map[string]string{}
	for _, id := range voters {
		if st, responds := states[id]; !responds {
			unfit[id] = "it does not respond"
		} else if st.Fault.IsStorage() && (st.Fault.Unwritable || isLeaverHealthy) {
			unfit[id] = st.Fault.Kind.Problem()
		}
	}
	return unfit
}

// checkAdmission returns an error unless the other voters can commit without id, which joins or has lost its disk.
func checkAdmission(ctx context.Context, m *member.Member, id string) error {
	if err := checkUndisputed(m, m.FetchPeerStates(ctx)); err != nil {
		return err
	}
	return requireQuorum(ctx, m, votersWithout(m, id), nil, fmt.Sprintf("too few voters can write, so %q cannot join", id))
}

// checkPromotion returns an error unless id has no storage fault, and it and most of the future voters can write.
func checkPromotion(ctx context.Context, m *member.Member, id string) error {
	if err := checkUndisputed(m, m.FetchPeerStates(ctx)); err != nil {
		return err
	}

	// A test write succeeds on a full disk, because the log has a reserve.
	candidate, _ := m.FindMember(id)
	state, err := m.FetchPeerState(ctx, candidate.Address)
	if err != nil {
		return fmt.Errorf("%q cannot become a voter yet, because it does not respond: %w", id, err)
	}
	if state.Fault.IsStorage() {
		return fmt.Errorf("%q cannot become a voter yet: %w", id, state.Fault)
	}

	voters := append(votersWithout(m, id), id)
	areEnough := func(wrote []string) bool { return slices.Contains(wrote, id) && isMajority(wrote, voters, nil) }

	wrote, err := testMembers(ctx, m, areEnough)
	if err != nil {
		return err
	}
	if !areEnough(wrote) {
		return fmt.Errorf("%q cannot become a voter yet, because only these members completed a test write: %s", id, strings.Join(wrote, ", "))
	}
	return nil
}

// requireQuorum returns an error that starts with refusal, unless most of the voters complete a write. The unfit ones do not count.
func requireQuorum(ctx context.Context, m *member.Member, voters []string, unfit map[string]string, refusal string) (err error) {
	areEnough := func(wrote []string) bool { return isMajority(wrote, voters, unfit) }

	wrote := voters
	if canSucceed := areEnough(voters); canSucceed {
		wrote, err = testMembers(ctx, m, areEnough)
		if err != nil {
			return err
		}
	}
	if areEnough(wrote) {
		return nil
	}

	var problems []string
	for _, id := range voters {
		if problem, found := unfit[id]; found {
			problems = append(problems, id+": "+problem)
		} else if !slices.Contains(wrote, id) {
			problems = append(problems, id+": it did not complete a test write in time")
		}
	}
	return engine.Errorf(engine.Unavailable, "%s: run \"vault operator doctor\", and first repair or remove the faulty voters (%s)",
		refusal, strings.Join(problems, "; "))
}

func isMajority(wrote, voters []string, unfit map[string]string) bool {
	count := 0
	for _, id := range voters {
		if slices.Contains(wrote, id) && unfit[id] == "" {
			count++
		}
	}
	return 2*count > len(voters)
}

func votersWithout(m *member.Member, id string) (ids []string) {
	for _, s := range m.Store.Servers() {
		if s.Voter && s.ID != id {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
