package raftstore

import "time"

// batchDelay decides whether the next group of entries waits for the writers of the last one.
//
// Clients that write in a loop split into alternating groups, so each write takes two commits.
// A short wait merges the groups, which saves syncs and time. It only delays other clients,
// so batchDelay checks the result of each wait, and backs off after each miss.
type batchDelay struct {
	wanted  int // entries that the current group waits for; 0: none
	retries int // consecutive waits after which more writers arrived
	pause   int // groups left that must not wait
	penalty int // the last pause; each success halves it
}

const (
	// A wait succeeded if at most 1/stragglerRatio of the group's size arrives during its commit. Otherwise it waited for too few.
	stragglerRatio = 8
	// gatherRetries limits the repeated waits for more writers, because independent clients never stop arriving.
	gatherRetries = 3
	longestPause  = 512
	longestGather = 10 * time.Millisecond
)

// maxGroupWait returns how long a group may wait, given the duration of the last commit.
func maxGroupWait(commit time.Duration) time.Duration { return min(2*commit, longestGather) }

// planWait decides whether the next group waits, and sets wanted. committed is the size of the last group,
// and queued is the number of entries that arrived during its commit.
func (g *batchDelay) planWait(committed, queued int) bool {
	switch {
	case g.wanted == 0: // the last group did not wait
	case stragglerRatio*queued <= committed: // its wait succeeded
		g.penalty /= 2
		g.retries = 0
	case g.retries < gatherRetries: // it waited for too few
		g.retries++
	default:
		g.backOff()
	}

	g.wanted = 0
	if g.pause > 0 {
		g.pause--
	} else if committed+queued > 1 { // a lone writer never waits
		g.wanted = committed + queued
	}
	return g.wanted > 0
}

// backOff suspends waiting after a useless wait, for more groups each time.
func (g *batchDelay) backOff() {
	penalty := min(4*g.penalty+1, longestPause)
	*g = batchDelay{pause: penalty, penalty: penalty}
}
