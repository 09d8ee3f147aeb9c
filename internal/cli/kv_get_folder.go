package cli

import (
	"context"
	"slices"

	"github.com/hashicorp/vault/api"
)

// adviseOnFolder adds "kv list" to the error of "kv get", if the target is a folder.
// The check is audited and counts as a use of the token, so a script that captures the output does not send it.
func adviseOnFolder(ctx context.Context, c *call, client *api.Client, target kvTarget, err error) error {
	if !c.ErrIsTerminal || !c.OutIsTerminal || !slices.Equal(c.words[1:], []string{"kv", "get"}) {
		return err
	}

	if target.key != "" {
		firstKey := &page{limit: 1}
		if keys, _ := firstKey.list(ctx, c, client, target.path("metadata")); keys == nil {
			return err
		}
	}
	return withNextCommand(c, err, "This path is a folder. To list its secrets, run:", "kv list", mountPath(target.mount+target.key))
}
