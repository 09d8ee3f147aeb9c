package child

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// tree is a process and all its descendants. Usually they form their own process group. If we run in a terminal, the process
// stays in our process group so that it can read from the terminal. In that case we look up the descendants in /proc.
type tree struct {
	group int   // 0 if the process has no group of its own
	pids  []int // used if group is 0
}

// newTree must be called before the process exits. Once it exits, its children have a new parent and cannot be found through pid.
func newTree(pid int, grouped bool) tree {
	if grouped {
		return tree{group: pid}
	}

	pids := []int{pid}
	all := processes()
	for i := 0; i < len(pids); i++ {
		for _, p := range all {
			if p.parent == pids[i] && !slices.Contains(pids, p.pid) {
				pids = append(pids, p.pid)
			}
		}
	}
	return tree{pids: pids}
}

// recipients chooses which processes receive signal s when the command runs in a shell. If the shell traps the signal,
// the shell is the recipient. Otherwise its children are.
func recipients(shell int, s syscall.Signal) tree {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", shell))
	_, mask, _ := strings.Cut(string(status), "\nSigCgt:")
	var caught uint64 // bit n-1 is set if the shell handles signal n
	if _, err := fmt.Sscanf(mask, "%x", &caught); err != nil {
		return tree{pids: []int{shell}}
	}
	if trapped := caught&(1<<(s-1)) != 0; trapped {
		return tree{pids: []int{shell}}
	}

	var children tree
	for _, p := range processes() {
		if p.parent == shell {
			children.pids = append(children.pids, p.pid)
		}
	}
	return children
}

// signal sends s and ignores errors: a process may have exited.
func (t tree) signal(s syscall.Signal) {
	if t.group != 0 {
		_ = syscall.Kill(-t.group, s)
	}
	for _, pid := range t.pids {
		_ = syscall.Kill(pid, s)
	}
}

// running reports whether any process of the tree is still running. It ignores zombies, because a container may have no process
// that reaps them.
func (t tree) running() bool {
	if t.group != 0 && syscall.Kill(-t.group, 0) != nil { // signal 0 only checks that the group exists
		return false
	}

	all := processes()
	if len(all) == 0 { // there is no /proc
		return t.group != 0
	}

	return slices.ContainsFunc(all, func(p procStat) bool {
		inGroup := t.group != 0 && p.group == t.group
		return inGroup || slices.Contains(t.pids, p.pid)
	})
}

type procStat struct{ pid, parent, group int }

// processes lists /proc, without zombies.
func processes() []procStat {
	entries, _ := os.ReadDir("/proc")
	var all []procStat
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}

		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat")
		afterName := stat[bytes.LastIndexByte(stat, ')')+1:] // the format is "PID (NAME) STATE PARENT GROUP …"

		p := procStat{pid: pid}
		var state string
		if _, err := fmt.Sscan(string(afterName), &state, &p.parent, &p.group); err != nil {
			continue
		}
		if state != "Z" {
			all = append(all, p)
		}
	}
	return all
}
