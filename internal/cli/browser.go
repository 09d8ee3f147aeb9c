package cli

import (
	"context"
	"fmt"
	"os/exec"
	"runtime"
	"time"
)

// OpenBrowser prints why the page is needed, and opens it.
func OpenBrowser(ctx context.Context, c *Call, why, page string) {
	fmt.Fprintf(c.Stderr, "%s Opening a browser at:\n\n    %s\n\n", why, page)
	if err := browse(ctx, page); err != nil {
		fmt.Fprintf(c.Stderr, "Could not start a browser (%s). Open the link above yourself; this command keeps waiting.\n", err)
	}
}

// browse opens a web page in the user's browser. It is an argument of a program,
// never of a shell, and begins with http.
func browse(ctx context.Context, page string) error {
	switch runtime.GOOS {
	case "darwin":
		return exec.CommandContext(ctx, "open", page).Run()
	case "windows":
		return exec.CommandContext(ctx, "rundll32", "url.dll,FileProtocolHandler", page).Run()
	}
	return exec.CommandContext(ctx, "xdg-open", page).Run()
}

// BrowserTimeout is how long the server remembers a login by browser.
const BrowserTimeout = 5 * time.Minute
