package operator

import (
	"context"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func rotateCommand() *cli.Command {
	return &cli.Command{
		Name: "rotate", Synopsis: "Rotate the encryption key",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Generates a new key for encrypting future writes. Older keys still decrypt existing data, and the unseal keys do
not change. The command needs sudo on sys/rotate. The server also rotates the key on the schedule in
sys/rotate/config.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			cli.AlsoNeeds(c, "sys/key-status", "read")
			if err := client.Sys().RotateWithContext(ctx); err != nil {
				return cli.APIError("Error rotating key", err)
			}
			return printKeyStatus(ctx, c, client, "Success! Rotated key\n\n")
		}),
	}
}

// printKeyStatus prints the active key, after what a person reads first.
func printKeyStatus(ctx context.Context, c *cli.Call, client *api.Client, before string) error {
	status, err := client.Sys().KeyStatusWithContext(ctx)
	if err != nil {
		return cli.APIError("Error reading key status", err)
	}
	return c.Print(status, func() string {
		return before + cli.Columns([]string{
			cli.Row("Key Term", status.Term),
			cli.Row("Install Time", status.InstallTime.UTC().Format(time.RFC822)),
			cli.Row("Encryption Count", status.Encryptions),
		})
	})
}
