package raftfix

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestRestartedNodeDelaysItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.mustAccept(leader{"a", 1, []uint64{1, 1}}.append(0, 2, 0), nil)
		accepted := time.Now()

		n.restart()
		n.mustAccept(voteRequest("b", 2, position{2, 1}), nil)
		if waited := time.Since(accepted); waited < lease {
			t.Errorf("voted %s after it renewed the leader's lease of %s", waited, lease)
		}
	})
}

func TestVoteForAnUnknownVoter(t *testing.T) {
	for name, c := range map[string]struct {
		recovered bool
		last      position // the candidate's; the voter's is {3, 2}
		want      bool
	}{
		"the same log":                {last: position{3, 2}},
		"a longer log of an old term": {last: position{9, 1}},
		"a longer log":                {last: position{4, 2}, want: true},
		"a shorter log of a new term": {last: position{2, 3}, want: true},
		"left out of a recovery":      {recovered: true, last: position{9, 500}},
		"added after a recovery":      {recovered: true, last: position{9, recoveryTermGap + 1}, want: true},
	} {
		for _, candidate := range []string{"nonvoter", "stranger"} {
			t.Run(candidate+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					n := newNode(t)
					n.mustAccept(leader{"a", 2, []uint64{1, 2, 2}}.append(0, 3, 0), nil)

					n.stop() // forgets the leader
					if c.recovered {
						if _, err := SkipTerms(n.log, 0); err != nil {
							t.Fatal(err)
						}
					}
					n.start()

					vote := voteRequest(candidate, n.CurrentTerm()+2, c.last)
					preVote := &raft.RequestPreVoteRequest{RPCHeader: vote.RPCHeader, Term: vote.Term, LastLogIndex: c.last.index, LastLogTerm: c.last.term}
					for _, req := range []any{preVote, vote} {
						if got := n.accepts(req, nil); got != c.want {
							t.Errorf("%T: granted is %t", req, got)
						}
					}
				})
			})
		}
	}
}

func TestCrashDuringAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.mustAccept(voteRequest("a", 1, position{}), nil)
		n.mustAccept(leader{"b", 2, []uint64{1, 2}}.append(0, 2, 0), nil)

		writes := 0
		n.log.before = func(operation string) error {
			if operation == voteTermKey || operation == voteCandidateKey {
				writes++
			}
			if writes > 1 {
				return errors.New("power cut")
			}
			return nil
		}
		if n.accepts(voteRequest("b", 3, position{2, 2}), nil) {
			t.Fatal("granted a vote that is not stored")
		}

		n.log.before = nil
		n.restart()
		if n.accepts(voteRequest("a", 3, position{}), nil) {
			t.Error("voted for a candidate with an empty log")
		}
	})
}

func TestCandidateForgetsALostLeader(t *testing.T) {
	const timeout = 4 * time.Hour // of any of the node's timers
	a := leader{"a", 1, []uint64{1, 1, 1}}

	for name, hearOfLeader := range map[string]func(*node){
		"a late snapshot": func(n *node) {
			time.Sleep(timeout)
			n.mustAccept(a.snapshot(3))
		},
		"a heartbeat during a transfer": func(n *node) {
			n.mustAccept(&raft.TimeoutNowRequest{RPCHeader: header("a")}, nil)
			n.mustAccept(leader{id: "a", term: 2}.heartbeat(), nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				n.mustAccept(a.append(0, 2, 0), nil)
				hearOfLeader(n)

				preVote := &raft.RequestPreVoteRequest{RPCHeader: header("b"), Term: 3, LastLogIndex: 9, LastLogTerm: 2}
				if n.accepts(preVote, nil) {
					t.Fatal("granted a pre-vote during the leader's lease")
				}

				for range 2 {
					time.Sleep(timeout)
					if n.accepts(preVote, nil) {
						return
					}
				}
				t.Error("still refuses pre-votes")
			})
		})
	}
}
