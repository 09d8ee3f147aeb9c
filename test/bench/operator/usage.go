package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// cpuTime is what a process has used.
func cpuTime(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), ") ") // the name may hold anything but that
	fields := strings.Fields(rest)
	if len(fields) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat has %d fields", pid, len(fields))
	}
	var ticks int64
	for _, field := range fields[11:13] {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, err
		}
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond, nil // 100 a second, on every Linux
}

// work is the CPU time that the processes of the stage have used, by name: what a figure costs on a machine that has
// other work too.
func work() (map[string]time.Duration, error) {
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return nil, err
	}
	used := make(map[string]time.Duration)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // it ended
		}
		before, rest, _ := strings.Cut(string(text), ") ")
		pid, name, _ := strings.Cut(before, " (")
		if fields := strings.Fields(rest); len(fields) < 2 || fields[1] != strconv.Itoa(os.Getpid()) {
			continue
		}
		number, err := strconv.Atoi(pid)
		if err != nil {
			return nil, err
		}
		took, err := cpuTime(number)
		if err == nil {
			used[name] += took
		}
	}
	return used, nil
}

// cost prints the work since before.
func (b *bench) cost(what string, before map[string]time.Duration) error {
	after, err := work()
	if err != nil {
		return err
	}
	var all time.Duration
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(after)) {
		took := after[name] - before[name]
		if all += took; took >= time.Second/10 {
			parts = append(parts, fmt.Sprintf("%s %.1f", name, took.Seconds()))
		}
	}
	b.row(what+": CPU of all processes, in seconds", fmt.Sprintf("%.1f: %s", all.Seconds(), strings.Join(parts, ", ")), "")
	return nil
}

// memory prints the operator's resident memory, and its peak.
func (b *bench) memory(when string) error {
	now, peak, err := b.resident()
	if err != nil {
		return err
	}
	b.row(when+": memory of the operator (most so far)", fmt.Sprintf("%d (%d) MiB", now>>10, peak>>10), "< 120 MiB")
	return nil
}

// resident returns the operator's resident memory and its peak, in KiB.
func (b *bench) resident() (now, peak int, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", b.stage.Operator.PID()))
	if err != nil {
		return 0, 0, err
	}

	for line := range strings.Lines(string(text)) {
		_, _ = fmt.Sscanf(line, "VmRSS: %d kB", &now)
		_, _ = fmt.Sscanf(line, "VmHWM: %d kB", &peak)
	}
	return now, peak, nil
}
