package keyshare

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// Prompt prompts for threshold key shares. label is a format string that takes the share's number and the threshold.
func Prompt(ctx context.Context, c *cli.Call, label string, threshold int) ([]string, error) {
	var keys []string
	for n := range threshold {
		key, err := c.SecretInput(ctx, fmt.Sprintf(label, n+1, threshold))
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// Parse extracts unseal keys from text. The text has one key per line, or is a recovery kit, or the output of
// "operator init" or "operator rekey" in any format. Error messages use location to say where the text came from.
// Recovery keys are accepted too, because a migration away from an auto seal turns them into unseal keys.
func Parse(text, location string) ([]string, error) {
	if IsKit(text) {
		return KitShares(text, location)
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
		return nil, cli.Usagef("The JSON %s is malformed or has no keys. "+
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
