package kv

import (
	"context"
	"slices"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// adviseOnFolder adds "kv list" to the error of "kv get", if the target is a folder.
// The check is audited and counts as a use of the token, so a script that captures the output does not send it.
func adviseOnFolder(ctx context.Context, c *cli.Call, client *api.Client, target cli.KVPath, err error) error {
	if !c.ErrIsTerminal || !c.OutIsTerminal || !slices.Equal(c.Words[1:], []string{"kv", "get"}) {
		return err
	}

	if target.Key != "" {
		firstKey := &cli.Page{Limit: 1}
		if keys, _ := firstKey.List(ctx, c, client, target.APIPath("metadata")); keys == nil {
			return err
		}
	}
	return cli.WithNextCommand(c, err, "This path is a folder. To list its secrets, run:", "kv list", cli.MountPath(target.Mount+target.Key))
}
