package kv

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// kvTree is the recursive listing of a folder.
type kvTree struct {
	names    []string // of secrets: sorted, and relative to the folder
	unlisted []error  // one for each subfolder or name that is left out
}

// walk lists root and its subfolders, level by level. It adds query, which may be nil, to each request.
func (k *kvClient) walk(ctx context.Context, root kvLocation, query url.Values) (kvTree, error) {
	listQuery := url.Values{"list": {"true"}}
	maps.Copy(listQuery, query)

	type listing struct {
		folder  string
		entries []string
	}
	list := func(folder string) (listing, error) {
		data, err := k.get(ctx, root.child(folder).apiPath("metadata"), listQuery)
		if err != nil {
			return listing{}, fmt.Errorf("cannot list %s: %w", root.child(folder), err)
		}
		return listing{folder, cli.Strings(data["keys"])}, nil
	}

	var tree kvTree
	var subfolders []string
	collect := func(l listing, err error) {
		if err != nil {
			tree.unlisted = append(tree.unlisted, err)
		}
		for _, entry := range l.entries {
			name := l.folder + entry
			switch {
			case !isAddressable(entry):
				tree.unlisted = append(tree.unlisted, fmt.Errorf("cannot use %s: a URL cannot express its name", root.child(name)))
			case strings.HasSuffix(entry, "/"):
				subfolders = append(subfolders, name)
			default:
				tree.names = append(tree.names, name)
			}
		}
		k.status.Set("Listing: " + cli.CountOf(len(tree.names), "secret"))
	}

	top, err := list("")
	if err != nil {
		return kvTree{}, cli.APIError("Error", err)
	}
	collect(top, nil)

	for len(subfolders) > 0 {
		level := subfolders
		subfolders = nil
		if err := forEachKVPath(ctx, level, list, collect); err != nil {
			return kvTree{}, err
		}
	}
	slices.Sort(tree.names)
	return tree, nil
}

// isAddressable reports whether a request for a listed entry would reach it, and not another path.
// The client cleans URLs, and a listing has U+FFFD in place of bytes that are not UTF-8.
func isAddressable(entry string) bool {
	name := strings.TrimSuffix(entry, "/")
	return !slices.Contains([]string{"", ".", ".."}, name) && !strings.ContainsAny(name, "/\uFFFD")
}

// listKVTree is kv list -recursive.
func listKVTree(ctx context.Context, c *cli.Call, client *api.Client, mount, arg string, p cli.Page) error {
	if p.After != "" || p.Limit != 0 {
		return cli.Usagef("-recursive lists all secrets: leave out -after and -limit")
	}
	stopStatus := cli.ShowStatus(c, "Listing", cli.StatusEarly)
	defer stopStatus()

	kv, err := newKVClient(c, client)
	if err != nil {
		return err
	}
	root, err := kv.locate(ctx, mount, arg)
	if err != nil {
		return err
	}
	path := root.apiPath("metadata")
	tree, err := kv.walk(ctx, root, p.Snapshot.AddTo(nil, c, path))
	if err != nil {
		return err
	}
	if len(tree.names) == 0 && len(tree.unlisted) == 0 {
		if !c.ErrIsTerminal { // printKeys quotes it for a terminal
			path = cli.VisibleName(path)
		}
		return c.PrintKeys(nil, path)
	}

	err = c.Print(append([]string{}, tree.names...), func() string {
		rows := []string{"Keys", "----"}
		for _, name := range tree.names {
			rows = append(rows, c.ReportName(name))
		}
		return strings.Join(rows, "\n")
	})
	if err != nil {
		return err
	}
	return reportPathErrors(c, tree.unlisted)
}
