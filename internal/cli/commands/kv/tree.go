package kv

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// walk lists root and its subfolders. It adds query, which may be nil, to each request.
func (k *kvClient) walk(ctx context.Context, root cli.KVPath, query url.Values) (cli.KVTree, error) {
	listQuery := url.Values{"list": {"true"}}
	maps.Copy(listQuery, query)

	list := func(folder string) ([]string, error) {
		data, err := k.get(ctx, root.Child(folder).APIPath("metadata"), listQuery)
		if err != nil {
			return nil, fmt.Errorf("cannot list %s: %w", root.Child(folder), err)
		}
		return cli.Strings(data["keys"]), nil
	}

	hasListedRoot := false
	tree, err := cli.KVWalker{
		List:     list,
		IsFatal:  affectsAllPaths,
		IsUsable: isExactEntry,
		Progress: func(found int) {
			hasListedRoot = true
			k.status.Set("Listing: " + cli.CountOf(found, "secret"))
		},
	}.Walk(root)
	if !hasListedRoot {
		return tree, cli.APIError("Error", err)
	}
	return tree, explainStop(ctx, err)
}

// listFolder lists the folder that arg names, and warns if the user may also have meant a secret of that name.
func (k *kvClient) listFolder(ctx context.Context, c *cli.Call, arg string, folder cli.KVPath) (cli.KVTree, error) {
	tree, err := k.walk(ctx, folder, nil)
	if err != nil {
		return cli.KVTree{}, err
	}
	if len(tree.Names) == 0 && len(tree.Unlisted) == 0 {
		return cli.KVTree{}, cli.Responsef("No secrets found below %s: it does not exist, or was already moved. "+
			"For a single secret, leave out -recursive", folder)
	}

	if !namesFolder(arg, folder) {
		secret, _ := k.read(ctx, folder) // a policy for the folder need not cover this path
		if secret.exists() {
			c.Warn(fmt.Sprintf("WARNING! %s is also a secret. -recursive includes only the secrets below it.", folder))
		}
	}
	return tree, nil
}

// isExactEntry reports whether a listed entry is the real name. A listing has U+FFFD in place of bytes that are not UTF-8.
func isExactEntry(entry string) bool { return !strings.ContainsRune(entry, utf8.RuneError) }

// listTree is kv list -recursive.
func listTree(ctx context.Context, c *cli.Call, client *api.Client, mount, arg string, p cli.Page) error {
	if p.After != "" || p.Limit != 0 {
		return cli.Usagef("-recursive lists all secrets: leave out -after and -limit")
	}
	stopStatus := cli.ShowStatus(c, "Listing", cli.StatusEarly)
	defer stopStatus()

	kv, err := newClient(c, client)
	if err != nil {
		return err
	}
	root, err := kv.locate(ctx, mount, arg)
	if err != nil {
		return err
	}
	path := root.APIPath("metadata")
	tree, err := kv.walk(ctx, root, p.Snapshot.AddTo(nil, c, path))
	if err != nil {
		return err
	}
	if len(tree.Names) == 0 && len(tree.Unlisted) == 0 {
		if root.Key == "" {
			path += "/"
		}
		if !c.ErrIsTerminal { // PrintKeys quotes it for a terminal
			path = cli.VisibleName(path)
		}
		return c.PrintKeys(nil, path)
	}

	err = c.Print(append([]string{}, tree.Names...), func() string {
		rows := []string{"Keys", "----"}
		for _, name := range tree.Names {
			rows = append(rows, c.ReportName(name))
		}
		return strings.Join(rows, "\n")
	})
	if err != nil {
		return err
	}
	return reportPathErrors(c, tree.Unlisted)
}
