package kv

import (
	"context"
	"flag"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// kvPair has the two arguments of kv cp, mv and diff.
type kvPair struct {
	mount     string
	recursive bool

	call           *cli.Call
	client         *kvClient
	source, target cli.KVPath
}

func (p *kvPair) declare(f *flag.FlagSet) {
	f.StringVar(&p.mount, "mount", "", "`Path` where the engine is mounted. Both arguments are then paths within that mount.")
	cli.OfferFrom(f, "mount", cli.KVMounts)
	f.BoolVar(&p.recursive, "recursive", false, "Treat both arguments as folders, and include all secrets below them.")
}

// resolve locates both arguments.
func (p *kvPair) resolve(ctx context.Context, c *cli.Call, client *api.Client) error {
	if slices.Contains(c.Args, "") { // with -mount, an unset variable would select the whole engine
		return cli.Usagef("A path is empty: name a secret or folder, such as secret/app")
	}

	var err error
	p.call = c
	if p.client, err = newClient(c, client); err != nil {
		return err
	}
	if p.source, err = p.client.locate(ctx, p.mount, c.Args[0]); err != nil {
		return err
	}
	if p.target, err = p.client.locate(ctx, p.mount, c.Args[1]); err != nil {
		return err
	}
	if p.recursive {
		return nil
	}

	if namesFolder(c.Args[0], p.source) {
		return cli.Usagef("%s is a folder: add -recursive", cli.VisibleName(c.Args[0]))
	}
	if namesFolder(c.Args[1], p.target) {
		p.target = p.target.Child(path.Base(p.source.Key))
	}
	return nil
}

func namesFolder(arg string, l cli.KVPath) bool { return l.Key == "" || strings.HasSuffix(arg, "/") }

func (p *kvPair) listArgument(ctx context.Context, arg string, folder cli.KVPath) (cli.KVTree, error) {
	return p.client.listFolder(ctx, p.call, arg, folder)
}

// readArgument reads a secret. It must exist if the user named it, but not if it is part of a folder.
func (p *kvPair) readArgument(ctx context.Context, l cli.KVPath) (kvSecret, error) {
	secret, err := p.client.read(ctx, l)
	switch {
	case err != nil:
		return kvSecret{}, err
	case secret.exists(), p.recursive:
		return secret, nil
	case secret.version > 0:
		return kvSecret{}, cli.Responsef("No value found at %s: its current version was deleted or moved", l)
	}
	return kvSecret{}, cli.Responsef("No value found at %s: it does not exist, or was already moved. For a folder, add -recursive", l)
}
