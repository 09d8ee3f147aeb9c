package raftstore

import "time"

// gathering decides whether the next group of entries waits for the writers of the last one.
//
// Clients that write again at once split into groups that take turns, so each write lasts two commits.
// A short wait joins the groups, which saves syncs and time. Other clients only lose by it,
// so gathering checks the result of each wait, and pauses longer after each miss.
type gathering struct {
	wanted  int // entries that the current group waits for; 0: none
	retries int // waits in a row after which more writers appeared
	pause   int // groups that may not wait
	penalty int // the last pause; each success halves it
}

const (
	// One in strays of a group's writers may arrive during its commit. More mean that the wait was for too few.
	strays = 8
	// gatherRetries is how often a wait is repeated for more writers. Independent clients never stop arriving.
	gatherRetries = 3
	longestPause  = 512
	longestGather = 10 * time.Millisecond
)

// patience is how long a group may wait after a commit that took so long.
func patience(commit time.Duration) time.Duration { return min(2*commit, longestGather) }

// next takes the size of the group just committed, and the number of entries that arrived meanwhile.
// It says whether the next group waits, and sets wanted.
func (g *gathering) next(committed, queued int) bool {
	switch {
	case g.wanted == 0:
	case strays*queued <= committed:
		g.penalty, g.retries = g.penalty/2, 0
	case g.retries < gatherRetries:
		g.retries++
	default:
		g.miss()
	}
	g.wanted = 0
	if g.pause > 0 {
		g.pause--
	} else if committed+queued > 1 {
		g.wanted = committed + queued
	}
	return g.wanted > 0
}

// miss records that a wait did not pay.
func (g *gathering) miss() {
	penalty := min(4*g.penalty+1, longestPause)
	*g = gathering{pause: penalty, penalty: penalty}
}
