// Package component makes one program of several, which becomes whichever of them it is called as, the way busybox does.
package component

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"k8s.io/component-base/cli"
	_ "k8s.io/component-base/logs/json/register"          // --logging-format=json
	_ "k8s.io/component-base/metrics/prometheus/clientgo" // client metrics
	_ "k8s.io/component-base/metrics/prometheus/version"  // kubernetes_build_info
)

// Run runs the program whose name is that of the link this one was started through, or its first argument.
func Run(programs map[string]func()) {
	run, ok := programs[filepath.Base(os.Args[0])]
	if !ok && len(os.Args) > 1 {
		os.Args = os.Args[1:]
		run, ok = programs[os.Args[0]]
	}
	if !ok {
		fmt.Fprintf(os.Stderr, "usage: %s %s [flags]\n", filepath.Base(os.Args[0]), strings.Join(slices.Sorted(maps.Keys(programs)), "|"))
		os.Exit(2)
	}
	holdLifeline()
	adviseHeap()
	run()
}

// holdLifeline makes this process end when the one that started it does, even
// by SIGKILL. KUBEALL_LIFELINE is the number of a file descriptor: the reading
// end of a pipe whose other end only the starter holds, so that it reads as
// ended once the starter is gone. (Linux's Pdeathsig follows the thread that
// started a process instead, and Go ends threads as it pleases.)
func holdLifeline() {
	fd, err := strconv.Atoi(os.Getenv("KUBEALL_LIFELINE"))
	if err != nil {
		return
	}
	os.Unsetenv("KUBEALL_LIFELINE")
	syscall.CloseOnExec(fd)
	go func() {
		_, _ = io.Copy(io.Discard, os.NewFile(uintptr(fd), "lifeline"))
		os.Exit(1)
	}()
}

// Serve runs a component as its own main function would.
func Serve(cmd *cobra.Command) { os.Exit(cli.Run(cmd)) }
