package logical

import (
	"context"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// refuseKVFolder stops the deletion of a KV folder, for which the server reports success and deletes nothing.
func refuseKVFolder(ctx context.Context, c *cli.Call, client *api.Client) error {
	if !cli.HasFinalSlash(c.Args[0]) || c.Options.Curl || c.Options.Policy {
		return nil
	}
	if engine := cli.MountType(ctx, client, cli.CleanPath(c.Args[0])); engine != "kv" && engine != "generic" {
		return nil
	}

	folder, err := cli.ResolveKV(ctx, c, client, "", c.Args[0])
	if err != nil {
		return err
	}

	command := "kv delete"
	if folder.V2 {
		section, key, _ := strings.Cut(folder.Key, "/")
		folder.Key = key
		if section == "metadata" {
			command = "kv metadata delete"
		} else if section != "data" {
			return nil // the server refuses the path
		}
	}

	if isFolder, _ := cli.IsKVFolder(ctx, client, folder); isFolder {
		return cli.FolderError(c, folder, command)
	}
	return nil
}
