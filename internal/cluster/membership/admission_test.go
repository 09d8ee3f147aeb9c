package membership

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Whoever has not proven to hold the unseal key learns nothing of the members,
// and waits for nothing: both would be for anybody to use.
func TestUnprovenAnswer(t *testing.T) {
	t.Parallel()
	n, _ := one(t)
	n.Roster.mu.Lock() // a removal, or a step of a CA's replacement, is under way
	defer n.Roster.mu.Unlock()
	for _, id := range []string{"n0", "stranger"} {
		_, err := n.Admission.Admit(t.Context(), cluster.Answer{NodeID: id, ClusterAddr: "127.0.0.1:9"})
		if e := new(engine.Error); !errors.As(err, &e) || e.Kind != engine.Denied {
			t.Errorf("%s: %v", id, err)
		}
	}
}

// However the join key came to be another one, the next challenge is made with it.
// Answers made with the old one are worth nothing.
func TestChallengesFollowTheJoinKey(t *testing.T) {
	t.Parallel()
	n, m := one(t)
	before, err := m.Barrier.Get(t.Context(), member.JoinKeyPath)
	if err != nil {
		t.Fatal(err)
	}
	open, err := n.Admission.Challenge(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, late, err := cluster.AnswerChallenge(secret.Bytes(before.Value), open.Challenge, "n1", "127.0.0.1:9", false)
	if err != nil {
		t.Fatal(err)
	}
	key := secret.NewKey()
	tx := storage.Begin(m.Barrier)
	tx.Put(member.JoinKeyPath, key)
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Admission.Admit(t.Context(), *late); err == nil {
		t.Error("a node joins with the old key")
	}
	ch, err := n.Admission.Challenge(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := cluster.AnswerChallenge(key, ch.Challenge, "n1", "127.0.0.1:9", false); err != nil {
		t.Errorf("the new key does not open a new challenge: %v", err)
	}
}
