package cli

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// collectKeyFields returns the form fields that the server needs to decrypt file. They contain the unseal keys, or the key
// that the auto seal protects.
func collectKeyFields(ctx context.Context, c *call, file *importFile, sealConfig string) (url.Values, error) {
	if isStdin := file.closer == nil; isStdin {
		return nil, usagef("The data on stdin is not an export. " +
			"To import a snapshot, pass it as a file, because stdin is reserved for the old cluster's keys")
	}

	sealing, err := file.readSealInfo()
	if err != nil {
		return nil, usagef("Error reading the snapshot: %w", err)
	}

	if sealing.Shamir() {
		if sealConfig != "" {
			return nil, usagef("This data does not use an auto seal: leave out -seal-config, and give %d of the old cluster's unseal keys",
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
func unwrapOldSealKey(ctx context.Context, c *call, sealConfig string, root vaultstorage.WrappedValue) ([]byte, error) {
	if sealConfig == "" {
		return readUnwrappedKey(ctx, c, root)
	}

	key, err := c.UnwrapOldSeal(ctx, sealConfig, root)
	switch {
	case err == errors.ErrUnsupported:
		return readUnwrappedKey(ctx, c, root)
	case err != nil:
		return nil, usagef("Error opening the old cluster's %s seal: %w", root.SealType, err)
	}
	return key, nil
}

// readOldShares prompts for threshold key shares, or reads them from stdin. label is "Unseal Key" or "Recovery Key".
func readOldShares(ctx context.Context, c *call, label string, threshold int) ([]string, error) {
	if c.ReadPassword == nil {
		text, err := c.pipedSecret(ctx, label)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			return nil, usagef("Cannot read the old cluster's keys from stdin. " +
				"Pipe them in, one per line, or run the command in a terminal")
		}
		return parsePipedKeys(text)
	}
	return promptShares(ctx, c, "Old cluster's "+label+" %d of %d", threshold)
}

// promptShares prompts for threshold key shares. label is a format string that takes the share's number and the threshold.
func promptShares(ctx context.Context, c *call, label string, threshold int) ([]string, error) {
	var keys []string
	for n := range threshold {
		key, err := c.secretInput(ctx, fmt.Sprintf(label, n+1, threshold))
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func parsePipedKeys(text string) ([]string, error) { return parseKeys(text, "on stdin") }

// parseKeys extracts unseal keys from text. The text has one key per line, or is a recovery kit, or the output of
// "operator init" or "operator rekey" in any format. Error messages use location to say where the text came from.
// Recovery keys are accepted too, because a migration away from an auto seal turns them into unseal keys.
func parseKeys(text, location string) ([]string, error) {
	if isKit(text) {
		return kitShares(text, location)
	}

	var response map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &response); err == nil {
		for _, name := range []string{"unseal_keys_b64", "keys_base64", "recovery_keys_b64", "recovery_keys_base64"} {
			var keys []string
			if err := json.Unmarshal(response[name], &keys); err == nil && len(keys) > 0 {
				return keys, nil
			}
		}
	}

	if keys := findShares(text); len(keys) > 0 {
		return keys, nil
	}
	if strings.Contains(text, "{") {
		return nil, usagef("The JSON %s is malformed or has no keys. "+
			"Give the unchanged output of 'operator init', or one key per line", location)
	}
	return strings.Fields(text), nil
}

// sharePattern skips labels, comments and Vault tokens. It matches a slightly truncated key, which then causes an error.
var sharePattern = regexp.MustCompile(`(?:^|[^\w+/.-])([A-Za-z0-9+/]{36,}={0,2})`)

func findShares(text string) (shares []string) {
	for _, match := range sharePattern.FindAllStringSubmatch(text, -1) {
		shares = append(shares, match[1])
	}
	return shares
}

// readUnwrappedKey reads and checks the plaintext of root.Sealed. unwrapHelp tells the user how to get that plaintext.
func readUnwrappedKey(ctx context.Context, c *call, root vaultstorage.WrappedValue) ([]byte, error) {
	help := unwrapHelp(root)
	if root.SealType == "static" {
		return nil, usagef("%s", help)
	}

	interactive := c.ReadPassword != nil && !c.options.nonInteractive
	if interactive {
		fmt.Fprintf(c.Stderr, "%s\n\n", help)
	}
	text, err := c.secretInput(ctx, "Unwrapped Key")
	if err != nil {
		if interactive {
			return nil, err
		}
		return nil, usagef("%s", help)
	}

	key := decodeAnyBase64(text)
	if root.Accepts(key) {
		return key, nil
	}
	clear(key)

	const wrongKey = "That is not the unwrapped key for this data. " +
		"Recovery keys and unseal keys cannot decrypt data that an auto seal protects."
	if interactive {
		return nil, usagef("%s", wrongKey)
	}
	return nil, usagef("%s\n\n%s", wrongKey, help)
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
