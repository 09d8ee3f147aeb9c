package child

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
)

const (
	pointerSize = 8

	// execReserve leaves room for what the kernel adds: the executable's path, and a script's interpreter.
	execReserve = 4096
)

// CheckSize returns an error if the system would refuse to start command with variables, because they are too large.
func CheckSize(command []string, variables map[string]string) error {
	entryLimit, totalLimit := execLimits()

	total := execReserve
	for _, entry := range Environment(variables) {
		size := len(entry) + 1
		if size > entryLimit {
			name, _, _ := strings.Cut(entry, "=")
			return fmt.Errorf("the variable %s is too large: the system allows %d bytes for each. Pass such a value in a file",
				name, entryLimit)
		}
		total += size + pointerSize
	}
	for _, arg := range command {
		total += len(arg) + 1 + pointerSize
	}

	if total > totalLimit {
		return fmt.Errorf("the variables are too large together: the system allows %d bytes in total. Pass large values in files",
			totalLimit)
	}
	return nil
}

// execLimits returns the limits of execve(2) in bytes: for one NAME=VALUE, and for all arguments and variables.
func execLimits() (entry, total int) {
	if runtime.GOOS != "linux" {
		const argMax = 1 << 20 // of macOS
		return argMax, argMax
	}

	const floor, ceiling = 128 << 10, 6 << 20
	entry = 32 * os.Getpagesize()

	var stack syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_STACK, &stack); err != nil {
		return entry, ceiling
	}
	return entry, int(max(floor, min(stack.Cur/4, ceiling)))
}
