package operator

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
)

// keyWarningDelay is how long a user has to read a warning and press Ctrl-C.
const keyWarningDelay = 10 * time.Second

// warnBeforeKey warns that a key may go to a stranger's attempt. If the key is an argument, it then waits on a terminal,
// so that the user can react. A prompt would block scripts that are started from a terminal.
func warnBeforeKey(ctx context.Context, c *cli.Call, warning string) error {
	c.Note(warning + " To be sure, pass the -nonce that -init printed.")

	keyIsArgument := len(c.Args) > 0 && c.Args[0] != "-"
	if !keyIsArgument || !c.ErrIsTerminal || c.Options.NonInteractive {
		return nil
	}

	// A shell stops a loop over the keys only if the signal kills the command.
	if c.ResetInterrupt != nil {
		c.ResetInterrupt()
	}

	c.Note(fmt.Sprintf("Sending the key in %v. Press Ctrl-C to stop.", keyWarningDelay))
	if !timing.Sleep(ctx, keyWarningDelay) {
		return cli.Usagef("The key was not sent.")
	}
	return nil
}
