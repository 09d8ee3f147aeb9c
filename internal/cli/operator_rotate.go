package cli

import (
	"context"
	"time"

	"github.com/hashicorp/vault/api"
)

func rotateCommand() *Command {
	return &Command{
		Name: "rotate", Synopsis: "Rotate the encryption key",
		Usage: "[options]", Output: Formatted,
		Help: `
Generates a new key for encrypting future writes. Older keys still decrypt existing data, and the unseal keys do
not change. The command needs sudo on sys/rotate. The server also rotates the key on the schedule in
sys/rotate/config.`,
		Setup: NoFlags(func(ctx context.Context, c *Call, client *api.Client) error {
			AlsoNeeds(c, "sys/key-status", "read")
			if err := client.Sys().RotateWithContext(ctx); err != nil {
				return APIError("Error rotating key", err)
			}
			return printKeyStatus(ctx, c, client, "Success! Rotated key\n\n")
		}),
	}
}

// printKeyStatus prints the active key, after what a person reads first.
func printKeyStatus(ctx context.Context, c *Call, client *api.Client, before string) error {
	status, err := client.Sys().KeyStatusWithContext(ctx)
	if err != nil {
		return APIError("Error reading key status", err)
	}
	return c.Print(status, func() string {
		return before + Columns([]string{
			Row("Key Term", status.Term),
			Row("Install Time", status.InstallTime.UTC().Format(time.RFC822)),
			Row("Encryption Count", status.Encryptions),
		})
	})
}
