package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
)

// Shield returns the context for a request whose response has the only copy of new keys.
// Only the client's timeout stops that request, unless the command is already interrupted.
func (sys IO) Shield(ctx context.Context) (_ context.Context, release func()) {
	if ctx.Err() != nil {
		return ctx, func() {}
	}

	if sys.catchSignals != nil {
		ctx = sys.catchSignals(ctx)
	}

	stopNotice := context.AfterFunc(ctx, func() {
		sys.Warn("Waiting for the server, because stopping now could lose the keys.")
	})
	return context.WithoutCancel(ctx), func() { stopNotice() }
}

// PrintOnce is Print for keys that the server will not repeat. If stdout fails, it saves them in a file, or else prints them on stderr.
func (c *Call) PrintOnce(value any, asTable func() string) error {
	var output bytes.Buffer
	buffered := c.Screen
	buffered.Stdout = &output
	if err := buffered.Print(value, func() string { return c.Advice.Rewrite(asTable()) }); err != nil {
		return err
	}

	_, writeErr := c.Stdout.Write(output.Bytes())
	if writeErr == nil {
		return nil
	}

	path, err := c.saveOutput(output.Bytes())
	if err != nil {
		_, _ = c.Stderr.Write(output.Bytes())
		return Usagef("The operation succeeded, but its output could not be written (%v) or saved (%v). Copy it from above", writeErr, err)
	}
	return Usagef("The operation succeeded, but its output could not be written (%v). Copy it from %s, and delete that file",
		writeErr, path)
}

func (c *Call) saveOutput(output []byte) (path string, err error) {
	home, err := c.HomeDir()
	if err != nil {
		return "", err
	}

	file, err := os.CreateTemp(home, "vault-keys-*.txt")
	if err != nil {
		return "", err
	}

	_, writeErr := file.Write(output)
	syncErr := file.Sync()
	closeErr := file.Close()
	if err := errors.Join(writeErr, syncErr, closeErr); err != nil {
		_ = os.Remove(file.Name())
		return "", err
	}
	return file.Name(), nil
}
