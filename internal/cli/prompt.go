package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/usertext"
)

// MaxTyped bounds what is read from stdin as a token, share or password.
const MaxTyped = 1 << 20

// SecretInput gets one secret that was not given as an argument: typed without echo on a terminal, or
// read from stdin. what names it ("Token", "Unseal Key").
func (c *Call) SecretInput(ctx context.Context, what string) (string, error) {
	if c.ReadPassword == nil {
		return c.PipedSecret(ctx, what)
	}
	if c.Options.NonInteractive {
		return "", Usagef("%s is missing, and -non-interactive disables the prompt: pass the value as an argument, or pipe it in", what)
	}
	fmt.Fprintf(c.Stderr, "%s (will be hidden): ", what)
	typed, err := c.ReadPassword(ctx)
	fmt.Fprintln(c.Stderr)
	if errors.Is(err, context.Canceled) {
		return "", Usagef("Interrupted")
	}
	if err != nil {
		return "", Usagef("Error reading the %s: %w", strings.ToLower(what), err)
	}
	return strings.TrimSpace(string(typed)), nil
}

// ReadStdin reads at most MaxTyped bytes.
func (c *Call) ReadStdin(ctx context.Context) ([]byte, error) {
	var content []byte
	done := make(chan error, 1)
	go func() { // a read of stdin cannot be canceled, so after a signal this runs until the process exits
		var err error
		content, err = io.ReadAll(io.LimitReader(c.Stdin, MaxTyped))
		done <- err
	}()

	select {
	case err := <-done:
		return content, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// PipedSecret reads a secret from stdin up to its end.
func (c *Call) PipedSecret(ctx context.Context, what string) (string, error) {
	content, err := c.ReadStdin(ctx)
	if err != nil {
		return "", Usagef("Error reading the %s from stdin: %w", strings.ToLower(what), err)
	}
	text, err := usertext.Decode(content)
	if err != nil {
		return "", Usagef("Invalid %s on stdin: %w", strings.ToLower(what), err)
	}
	secret := strings.TrimSpace(text)
	if secret == "" {
		return "", Usagef("%s is missing: stdin is empty and not a terminal. Pass the value as an argument, or pipe it in", what)
	}
	return secret, nil
}

// SecretArg is argument n, or, when it is missing or "-", what is typed or piped.
func (c *Call) SecretArg(ctx context.Context, n int, what string) (string, error) {
	if len(c.Args) > n {
		if c.Args[n] == "-" {
			return c.PipedSecret(ctx, what)
		}
		return strings.TrimSpace(c.Args[n]), nil
	}
	return c.SecretInput(ctx, what)
}
