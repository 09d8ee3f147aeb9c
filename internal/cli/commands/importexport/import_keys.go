package importexport

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// collectKeyFields returns the form fields that the server needs to decrypt file. They contain the unseal keys, or the key
// that the auto seal protects.
func collectKeyFields(ctx context.Context, c *cli.Call, file *importFile, sealConfig string) (url.Values, error) {
	if isStdin := file.closer == nil; isStdin {
		return nil, cli.Usagef("The data on stdin is not an export. " +
			"To import a snapshot, pass it as a file, because stdin is reserved for the old cluster's keys")
	}

	sealing, err := file.readSealInfo()
	if err != nil {
		return nil, cli.Usagef("Error reading the snapshot: %w", err)
	}

	if sealing.Shamir() {
		if sealConfig != "" {
			return nil, cli.Usagef("This data does not use an auto seal: leave out -seal-config, and give %d of the old cluster's unseal keys",
				sealing.Threshold)
		}
		keys, err := readOldShares(ctx, c, "Unseal Key", sealing.Threshold)
		return url.Values{"key": keys}, err
	}

	key, err := unwrapOldSealKey(ctx, c, sealConfig, sealing.Root)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return url.Values{"unwrapped_key": {base64.StdEncoding.EncodeToString(key)}}, nil
}

// unwrapOldSealKey returns the plaintext of root.Sealed. It decrypts with the seal that is configured in the file named by
// sealConfig. If sealConfig is empty or the seal is not supported, it asks the user for the plaintext.
func unwrapOldSealKey(ctx context.Context, c *cli.Call, sealConfig string, root vaultstorage.WrappedValue) ([]byte, error) {
	if sealConfig == "" {
		return readUnwrappedKey(ctx, c, root)
	}

	key, err := c.UnwrapOldSeal(ctx, sealConfig, root)
	switch {
	case err == errors.ErrUnsupported:
		return readUnwrappedKey(ctx, c, root)
	case err != nil:
		return nil, cli.Usagef("Error opening the old cluster's %s seal: %w", root.SealType, err)
	}
	return key, nil
}

// readOldShares prompts for threshold key shares, or reads them from stdin. label is "Unseal Key" or "Recovery Key".
func readOldShares(ctx context.Context, c *cli.Call, label string, threshold int) ([]string, error) {
	if c.ReadPassword == nil {
		text, err := c.PipedSecret(ctx, label)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			return nil, cli.Usagef("Cannot read the old cluster's keys from stdin. " +
				"Pipe them in, one per line, or run the command in a terminal")
		}
		return keyshare.Parse(text, "on stdin")
	}
	return keyshare.Prompt(ctx, c, "Old cluster's "+label+" %d of %d", threshold)
}

// readUnwrappedKey reads and checks the plaintext of root.Sealed. unwrapHelp tells the user how to get that plaintext.
func readUnwrappedKey(ctx context.Context, c *cli.Call, root vaultstorage.WrappedValue) ([]byte, error) {
	help := unwrapHelp(root)
	if root.SealType == "static" {
		return nil, cli.Usagef("%s", help)
	}

	interactive := c.ReadPassword != nil && !c.Options.NonInteractive
	if interactive {
		fmt.Fprintf(c.Stderr, "%s\n\n", help)
	}
	text, err := c.SecretInput(ctx, "Unwrapped Key")
	if err != nil {
		if interactive {
			return nil, err
		}
		return nil, cli.Usagef("%s", help)
	}

	key := decodeAnyBase64(text)
	if root.Accepts(key) {
		return key, nil
	}
	clear(key)

	const wrongKey = "That is not the unwrapped key for this data. " +
		"Recovery keys and unseal keys cannot decrypt data that an auto seal protects."
	if interactive {
		return nil, cli.Usagef("%s", wrongKey)
	}
	return nil, cli.Usagef("%s\n\n%s", wrongKey, help)
}

// decodeAnyBase64 decodes standard or URL-safe base64, with or without padding and line breaks. It returns nil for invalid input.
func decodeAnyBase64(text string) []byte {
	text = strings.Join(strings.Fields(text), "")
	text = strings.NewReplacer("-", "+", "_", "/", "=", "", `"`, "").Replace(text)

	decoded, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return nil
	}
	return decoded
}
