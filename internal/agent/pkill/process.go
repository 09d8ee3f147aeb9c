package pkill

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

type process struct {
	pid, parent int
	user        int      // effective user ID
	started     uint64   // start time, in clock ticks after boot
	name        string   // the kernel's name for the process, at most 15 bytes
	args        []string // never empty
}

// readProcesses lists the live processes in pid order, except self.
func readProcesses(proc fs.FS, self int) (all []process) {
	entries, _ := fs.ReadDir(proc, ".") // without /proc, nothing matches
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid <= 0 || pid == self {
			continue
		}
		if p, ok := readProcess(proc, pid); ok {
			all = append(all, p)
		}
	}

	slices.SortFunc(all, func(a, b process) int { return cmp.Compare(a.pid, b.pid) })
	return all
}

// readProcess reads the files in /proc/PID. It reports false for a process that has exited.
func readProcess(proc fs.FS, pid int) (p process, ok bool) {
	read := func(file string) string {
		content, _ := fs.ReadFile(proc, fmt.Sprintf("%d/%s", pid, file))
		return string(content)
	}

	// The name is in parentheses, and may itself contain parentheses.
	stat := read("stat")
	start, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')')
	fields := strings.Fields(stat[end+1:])
	const state, parent, started = 0, 1, 19 // indexes into fields
	malformed := start < 0 || end < start || len(fields) <= started
	if malformed || fields[state] == "Z" {
		return p, false
	}

	p.pid = pid
	p.name = stat[start+1 : end]
	p.args = strings.Split(strings.TrimRight(read("cmdline"), "\x00"), "\x00")

	var realUser int // precedes the effective user ID
	_, users, _ := strings.Cut(read("status"), "\nUid:")
	_, err := fmt.Sscan(fields[parent]+" "+fields[started]+" "+users, &p.parent, &p.started, &realUser, &p.user)
	return p, err == nil
}
