package cli

import (
	"context"
	"time"

	"github.com/hashicorp/vault/api"
)

func rotateCommand() *command {
	return &command{
		name: "rotate", synopsis: "Rotate the encryption key",
		usage: "[options]", output: formatted,
		help: `
Generates a new key for encrypting future writes. Older keys still decrypt existing data, and the unseal keys do
not change. The command needs sudo on sys/rotate. The server also rotates the key on the schedule in
sys/rotate/config.`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			alsoNeeds(c, "sys/key-status", "read")
			if err := client.Sys().RotateWithContext(ctx); err != nil {
				return apiError("Error rotating key", err)
			}
			return printKeyStatus(ctx, c, client, "Success! Rotated key\n\n")
		}),
	}
}

// printKeyStatus prints the active key, after what a person reads first.
func printKeyStatus(ctx context.Context, c *call, client *api.Client, before string) error {
	status, err := client.Sys().KeyStatusWithContext(ctx)
	if err != nil {
		return apiError("Error reading key status", err)
	}
	return c.print(status, func() string {
		return before + columns([]string{
			row("Key Term", status.Term),
			row("Install Time", status.InstallTime.UTC().Format(time.RFC822)),
			row("Encryption Count", status.Encryptions),
		})
	})
}
