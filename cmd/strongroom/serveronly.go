//go:build serveronly

package main

import (
	"context"
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/cli"
)

// companions returns stubs that fail. make demo omits the real commands, which cuts its compile time by a fifth.
func companions() map[string]cli.Program {
	programs := make(map[string]cli.Program)
	for _, name := range []string{"agent", "proxy", "csi-driver", "csi-provider", "injector", "kubectl"} {
		programs[name] = func(context.Context, []string) int {
			fmt.Fprintf(os.Stderr, "This binary was built with the serveronly tag, which leaves out %q. "+
				"Build the binary without the tag, such as with \"make build\".\n", name)
			return 1
		}
	}
	return programs
}
