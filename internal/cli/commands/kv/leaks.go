package kv

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/scan"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/source"
)

// untrackedReadHeader keeps a read from counting as use in kv stale. Unlike a parameter, it is ignored by policies and other servers.
const untrackedReadHeader = "X-Vault-No-Read-Tracking"

func leaksCommand() *cli.Command {
	return &cli.Command{
		Name: "leaks", Synopsis: "Search files or Git for the values of secrets", Activity: "Searching", Status: cli.StatusEarly,
		Usage: "[options] [FILE...]", Max: -1, Output: cli.Formatted, Compares: true,
		Help: `
Searches files, directories, stdin ("-") or Git for the KV values that you can read in this namespace, including old
versions. It never prints a value, and sends none of the text to the server.

    $ {cmd} -staged
    $ {cmd} -history -path=secret/apps/shop
    $ kubectl logs deploy/web | {cmd} -

It also finds values that are base64-encoded, URL-encoded, JSON-escaped, indented or in UTF-16, and the passwords
inside connection strings and configuration files. It unpacks gzip and tar files, but not compressed data inside a
file. It skips other compressed files, and the symbolic links and special files inside a directory.

The exit code is 1 for a finding, 0 for a complete search without one, and 2 for an incomplete search or any error.
Secrets that you may not read, deleted versions and skipped values are counted, but leave the search complete.
A KV folder that you may read but not list makes it incomplete: name its secrets with -path. So does empty stdin,
or a FILE in which nothing was searched.

The reads are audited, but "{program} kv stale" does not count them as use.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var l kvLeaks
			f.BoolVar(&l.staged, "staged", false, "Search the files that the next commit would add or change, as they are in Git's index.")
			f.BoolVar(&l.history, "history", false, "Search the files and messages of all Git refs. A finding names the first commit "+
				"that has the value in that file. Reflogs are not searched.")
			f.Var(&l.paths, "path", "KV mount, KV folder or secret whose values to search for. May be given more than once. "+
				"The default is every `path` that you can read.")
			cli.OfferFrom(f, "path", cli.KVPaths)
			f.Var(&l.filter.ignored, "ignore", "Skip the values of this `path#key`, written as in a finding. May be given more than once.")
			f.IntVar(&l.filter.minLength, "min-length", 8,
				"Skip values that have fewer bytes, not counting white space. The default is 8, and the minimum is 4.")
			f.BoolVar(&l.filter.includePublic, "include-public", false,
				"Also search for values that look public, such as host names, user names, URLs without credentials and certificates.")
			return cli.Request(l.run).Action()
		},
	}
}

var errInterrupted = errors.New("interrupted before the search finished")

type kvLeaks struct {
	staged, history bool
	paths           cli.Values
	filter          valueFilter
}

func (l *kvLeaks) run(ctx context.Context, c *cli.Call, client *api.Client) error {
	if err := l.checkArguments(c.Args); err != nil {
		return err
	}

	client.AddHeader(untrackedReadHeader, "true")
	kv, err := newClient(c, client)
	if err != nil {
		return err
	}

	values := newKnownValues(kv, l.filter)
	if onlyStaged := len(c.Args) == 0 && !l.history; onlyStaged && source.IsNothingStaged(ctx) {
		return newLeakSearch(values, c.StatusLine).report().print(c)
	}

	loadErr := values.load(ctx, l.paths, client.Namespace())
	search := newLeakSearch(values, c.StatusLine)
	if loadErr != nil {
		return search.maskError(loadErr)
	}

	l.visitSources(ctx, c, search)
	if ctx.Err() != nil {
		search.gaps = []error{errInterrupted} // the other errors may only be its effects
	}

	report := search.report()
	search.addUsers(ctx, kv, report.Findings)
	return report.print(c)
}

func (l *kvLeaks) checkArguments(files []string) error {
	switch {
	case len(files) == 0 && !l.staged && !l.history: // reading a hook's empty stdin instead would pass every commit
		return cli.Usagef(`Nothing to search: name a file or directory, or pass "-" for stdin, -staged or -history`)
	case l.filter.minLength < scan.MinLength:
		return cli.Usagef("-min-length must be at least %d", scan.MinLength)
	case slices.ContainsFunc(l.filter.ignored, func(name string) bool { return !strings.Contains(name, "#") }):
		return cli.Usagef("-ignore needs a secret and its key, such as secret/app#STAGE")
	}
	return nil
}

func (l *kvLeaks) visitSources(ctx context.Context, c *cli.Call, search *leakSearch) {
	for _, file := range c.Args {
		files, gaps := search.files, len(search.gaps)
		if file == "-" {
			source.Stdin(ctx, c.Stdin, search)
		} else {
			source.Files(ctx, file, search)
		}

		if search.files == files && len(search.gaps) == gaps {
			search.Fail(fmt.Errorf("nothing was searched in %s: it has no files, or only skipped ones", file))
		}
	}

	if l.staged {
		source.Staged(ctx, search)
	}
	if l.history {
		source.History(ctx, search)
	}
}
