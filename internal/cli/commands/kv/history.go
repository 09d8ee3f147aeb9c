package kv

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func historyCommand() *cli.Command {
	return &cli.Command{
		Name: "history", Synopsis: "Show who changed which keys of a secret", Activity: "Reading versions", Status: cli.StatusEarly,
		Usage: "[options] KEY", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Lists the versions of a secret, newest first, with their times, authors and changed keys. KV version 2 only.

    $ {cmd} secret/app

It reads each version to compare it, but prints no value. The authors need read on MOUNT/metadata/PATH.
To see a version, run "{program} kv get -version=N". To return to it, run "{program} kv rollback -version=N".`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			cli.MountFlag(f, &mount)
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				return printHistory(ctx, c, client, mount)
			}).Action()
		},
	}
}

type historyEntry struct {
	Version   int64        `json:"version"`
	Created   time.Time    `json:"created_time"`
	Author    string       `json:"author,omitempty"`
	State     versionState `json:"state"`
	DeletedBy string       `json:"deleted_by,omitempty"`

	Keys         []string    `json:"keys,omitempty"`
	Changes      *keyChanges `json:"changes,omitempty"`       // nil if there is nothing to compare
	ComparedWith int64       `json:"compared_with,omitempty"` // the last readable version before this one

	keys versionKeys
}

// kvHistory reads as much of a history as the token may: the metadata, the data, or both.
type kvHistory struct {
	kv     *kvClient
	target cli.KVPath

	metadata     *versionList // nil if it is denied
	keysAreKnown bool
}

func printHistory(ctx context.Context, c *cli.Call, client *api.Client, mount string) error {
	kv, err := newClient(c, client)
	if err != nil {
		return err
	}
	target, err := kv.locate(ctx, mount, c.Args[0])
	if err != nil {
		return err
	}
	if err := target.RequireV2("History"); err != nil {
		return err
	}
	if target.Key == "" {
		return cli.Usagef("%s is a secrets engine: name a secret in it, such as %[1]sapp", target)
	}

	h := &kvHistory{kv: kv, target: target, keysAreKnown: true}
	entries, err := h.read(ctx)
	err = cli.APIError("Error reading the history of "+target.String(), err)
	if isPathDenied(err) {
		return adviseOnPath(ctx, c, client, target, err)
	}
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		return adviseOnPath(ctx, c, client, target, cli.Responsef("No versions found at %s", target))
	}
	compareVersions(entries)

	if err := c.Print(entries, func() string { return historyTable(entries, c.ReportName) }); err != nil {
		return err
	}
	if h.metadata == nil {
		c.Warn("To see the authors, the token needs read on " + cli.VisibleName(target.APIPath("metadata")))
	}
	if !h.keysAreKnown {
		c.Warn("To see all changes, the token needs to read each version of " + cli.VisibleName(target.APIPath("data")))
	}
	return nil
}

// read counts down from the current version to the oldest that is kept.
func (h *kvHistory) read(ctx context.Context) (entries []historyEntry, err error) {
	h.metadata, err = h.kv.listVersions(ctx, h.target)
	if err != nil && !isPathDenied(err) {
		return nil, err
	}

	var current int64
	if h.metadata != nil {
		current = h.metadata.Current
	} else {
		keys, err := h.kv.readKeys(ctx, h.target, 0)
		if err != nil {
			return nil, err
		}
		current = keys.number
	}

	for number := current; number > 0; number-- {
		entry, found, err := h.readEntry(ctx, number)
		if err != nil {
			return nil, err
		}
		if !found {
			break
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

func (h *kvHistory) readEntry(ctx context.Context, number int64) (entry historyEntry, found bool, err error) {
	entry.Version = number
	if h.metadata != nil {
		version, isKept := h.metadata.Versions[number]
		if !isKept {
			return entry, false, nil
		}

		entry.Created = version.Created
		entry.Author = version.CreatedBy.Actor
		entry.State = version.stateAt(h.kv.serverTime())
		if entry.State == versionDeleted {
			entry.DeletedBy = version.DeletedBy.Actor
		}
	}

	if h.keysAreKnown {
		entry.keys, err = h.kv.readKeys(ctx, h.target, number)
	}
	if isPathDenied(err) {
		h.keysAreKnown = false
	} else if err != nil {
		return entry, false, err
	}
	if !entry.keys.found {
		return entry, h.metadata != nil, nil
	}

	entry.Created = entry.keys.created
	entry.Keys = entry.keys.shownKeys()
	switch {
	case entry.keys.destroyed:
		entry.State = versionDestroyed
	case entry.keys.digests == nil:
		entry.State = versionDeleted
	default:
		entry.State = versionReadable
	}
	return entry, true, nil
}

// compareVersions compares each readable version with the last readable one before it.
func compareVersions(newestFirst []historyEntry) {
	var previous versionKeys
	for i, entry := range slices.Backward(newestFirst) {
		if entry.keys.digests == nil {
			continue
		}

		if previous.found || entry.Version == 1 {
			newestFirst[i].Changes = new(changesBetween(previous, entry.keys))
			newestFirst[i].ComparedWith = previous.number
		}
		previous = entry.keys
	}
}

func historyTable(entries []historyEntry, format cli.NameFormat) string {
	rows := []string{cli.Row("Version", "Created (UTC)", "Author", "Changes")}
	for _, entry := range entries {
		author := ""
		if entry.Author != "" {
			author = format(entry.Author)
		}
		rows = append(rows, cli.Row(entry.Version, entry.Created.UTC().Format(time.DateTime), author, entry.describe(format)))
	}
	return cli.Table(rows)
}

func (e historyEntry) describe(format cli.NameFormat) string {
	switch {
	case e.State == versionDeleted && e.DeletedBy != "":
		return "(deleted by " + format(e.DeletedBy) + ")"
	case e.State != versionReadable:
		return "(" + string(e.State) + ")"
	case !e.keys.found:
		return ""
	case e.Changes == nil:
		return "has " + describeKeys(e.Keys)
	case e.ComparedWith != e.Version-1:
		return fmt.Sprintf("%s since version %d", e.Changes, e.ComparedWith)
	}
	return e.Changes.String()
}
