package kv

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func editCommand() *cli.Command {
	return &cli.Command{
		Name: "edit", Synopsis: "Change a secret in your editor",
		Usage: "[options] KEY", Min: 1, Max: 1, Output: cli.Fielded,
		Help: `
Opens a new or existing secret as JSON in $VISUAL, $EDITOR or vi, and stores it when the editor exits. An unchanged
or emptied file writes nothing.

    $ {cmd} secret/app
    $ VISUAL="code --wait" {cmd} -mount=secret app

If someone changed the secret meanwhile, the editor reopens with both sets of changes. KV version 1 has no
check-and-set, so a simultaneous write can be lost there.

The file is private, and is removed afterwards. If your edits cannot be stored, the command keeps the file and names
it. Closing the terminal discards them. Your editor may keep its own history, such as ~/.viminfo.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var mount string
			cli.MountFlag(f, &mount)
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				e, err := newEdit(ctx, c, client, mount)
				if err != nil {
					return err
				}
				return e.run(ctx)
			}).Action()
		},
	}
}

// kvEdit is one run of kv edit.
type kvEdit struct {
	call   *cli.Call
	client *api.Client
	kv     *kvClient
	target cli.KVPath
	editor *editor
	base   kvSecret // the state that the user has seen, and may therefore replace
}

// editConflict reports that the secret is no longer the one that the user edited.
type editConflict struct{ current kvSecret }

func (*editConflict) Error() string { return "the secret changed while you were editing it" }

func newEdit(ctx context.Context, c *cli.Call, client *api.Client, mount string) (*kvEdit, error) {
	if c.Options.NonInteractive && c.ReadPassword != nil {
		return nil, cli.Usagef("-non-interactive forbids an editor on the terminal: use \"%s kv patch\".", c.Words[0])
	}
	kv, err := newClient(c, client)
	if err != nil {
		return nil, err
	}

	target, err := kv.locate(ctx, mount, c.Args[0])
	if err != nil {
		return nil, err
	}
	if target.Key == "" || strings.HasSuffix(c.Args[0], "/") {
		return nil, cli.Usagef("%s is a folder: name a secret in it.", target)
	}
	if target, err = confirmNewPath(ctx, c, client, target, "data"); err != nil {
		return nil, err
	}

	base, err := kv.read(ctx, target)
	if err != nil {
		return nil, cli.APIError("Error", err)
	}
	return &kvEdit{call: c, client: client, kv: kv, target: target, base: base}, nil
}

func (e *kvEdit) run(ctx context.Context) (err error) {
	c := e.call
	ctx, stop := cli.CancelOnHangup(ctx)
	defer stop()

	e.editor, err = newEditor(c.IO)
	if err != nil {
		return err
	}
	defer e.editor.close()

	original := mergeEdits(nil, e.base.data, nil)
	if err := e.editor.write(original); err != nil {
		return err
	}

	e.printNotices()
	done, err := e.editAndStore(ctx)
	switch {
	case done:
		return err
	case ctx.Err() != nil:
		return cli.Usagef("Stopped by a signal. Edits that were not stored yet are discarded.")
	case !e.editor.hasEdits(original):
		return err
	}

	code := cli.Report(c.IO, cli.AdviseOnDenial(c, err))
	c.Warn("Your edits are in this temporary file. Run the command again, copy them over, and delete its directory:\n    " +
		cli.ShellWord(e.editor.keepFile()))
	return cli.Silent(code)
}

func (e *kvEdit) printNotices() {
	if !e.target.V2 {
		e.call.Warn("WARNING! KV version 1 has no check-and-set. " +
			"The secret is reread before the write, but a simultaneous change can be lost.")
	}

	switch {
	case e.base.exists():
	case e.base.version > 0:
		e.call.Warn(fmt.Sprintf("Version %d of %s is deleted, so the file starts empty.", e.base.version, e.target))
	default:
		e.call.Warn(e.target.String() + " does not exist yet, so the file starts empty.")
	}
}

// editAndStore reopens the editor until the edits are stored, or the user gives up. done means that the file is no longer needed.
func (e *kvEdit) editAndStore(ctx context.Context) (done bool, err error) {
	for {
		content, err := e.editor.open(ctx)
		if err != nil {
			return false, err
		}

		data, err := parseEdits(content)
		if err != nil {
			if err := e.offer(ctx, cli.Usagef("Nothing was written: %w", err), "reopen the editor"); err != nil {
				return false, err
			}
			continue
		}

		isStillEmpty := len(data) == 0 && len(e.base.data) == 0
		if isStillEmpty || cli.SameJSON(data, e.base.data) {
			fmt.Fprintln(e.call.Stderr, "No changes, so nothing was written. "+
				"If your editor is still open, close the file without saving, and add a flag such as --wait to VISUAL or EDITOR.")
			return true, nil
		}
		if len(data) == 0 {
			fmt.Fprintln(e.call.Stderr, "The file has no keys, so nothing was written.")
			return true, nil
		}

		summary := newWriteSummary(ctx, e.call, e.client, e.target)
		written, err := e.storeWithRetries(ctx, data)
		if err == nil {
			err := printWritten(e.call, written, e.target.APIPath("data"))
			summary.printWritten(ctx, written)
			return true, err
		}
		if !needsEditing(err) {
			return false, err
		}
		if err := e.prepareReopening(ctx, err, data); err != nil {
			return false, err
		}
	}
}

// needsEditing reports whether sending the same data again would fail again.
func needsEditing(err error) bool {
	_, isConflict := errors.AsType[*editConflict](err)
	return isConflict || cli.IsStatus(err, http.StatusBadRequest, http.StatusRequestEntityTooLarge)
}

// prepareReopening asks whether to edit again after a rejected write. After a conflict, it adds the other writer's changes to the file.
func (e *kvEdit) prepareReopening(ctx context.Context, cause error, data map[string]any) error {
	conflict, ok := errors.AsType[*editConflict](cause)
	if !ok {
		return e.offer(ctx, cause, "reopen the editor")
	}

	previous := e.base
	e.base = conflict.current
	if !e.base.exists() {
		return e.offer(ctx, fmt.Errorf("%w: it was deleted", cause), "reopen the editor and create it again")
	}

	if err := e.offer(ctx, cause, "review both sets of changes in the editor"); err != nil {
		return err
	}
	return e.editor.write(mergeEdits(previous.data, data, e.base.data))
}

// offer shows cause, and returns nil if the user accepts the next step. Without a terminal, it returns cause.
func (e *kvEdit) offer(ctx context.Context, cause error, step string) error {
	c := e.call
	if c.ReadPassword == nil || !c.ErrIsTerminal || ctx.Err() != nil {
		return cause
	}

	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()

	code := cli.Report(c.IO, cli.AdviseOnDenial(c, cause))
	fmt.Fprintf(c.Stderr, "Press Enter to %s, or Ctrl-C to stop and keep the file: ", step)
	_, err := c.ReadPassword(ctx)
	fmt.Fprintln(c.Stderr)
	if err != nil {
		return cli.Silent(code)
	}
	return nil
}

// storeWithRetries lets the user wait out an outage, or log in again in another terminal.
func (e *kvEdit) storeWithRetries(ctx context.Context, data map[string]any) (*api.Secret, error) {
	for {
		written, err := e.store(ctx, data)
		if err == nil {
			return written, nil
		}

		err = cli.APIError("Error writing data to "+e.target.String(), err)
		if needsEditing(err) {
			return nil, err
		}

		isDenied := cli.IsStatus(err, http.StatusForbidden)
		step := "retry"
		if isDenied {
			step = "retry after you fix this in another terminal"
		}
		if err := e.offer(ctx, err, step); err != nil {
			return nil, err
		}

		if isDenied { // otherwise the token still works, and the saved one may now be for another server
			token, err := e.call.Token()
			if err != nil {
				return nil, err
			}
			e.client.SetToken(token)
		}
	}
}

// store writes data, unless the secret differs from e.base. It rereads in KV version 2 too,
// because a secret that was removed and created again can have the same version number.
func (e *kvEdit) store(ctx context.Context, data map[string]any) (*api.Secret, error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()

	current, err := e.kv.read(ctx, e.target)
	switch {
	case err != nil:
		return nil, err
	case cli.SameJSON(current.data, e.base.data):
		return e.write(ctx, data, current.version)
	case !equalValues(current.data, data):
		return nil, &editConflict{current}
	}

	// The edits are already stored: only the response to the last attempt was lost.
	if !e.target.V2 {
		return nil, nil
	}
	return &api.Secret{Data: map[string]any{"version": current.version}}, nil
}

// write replaces the given version of the secret.
func (e *kvEdit) write(ctx context.Context, data map[string]any, version int64) (*api.Secret, error) {
	path := e.target.APIPath("data")
	if !e.target.V2 {
		return nil, e.kv.put(ctx, path, data)
	}

	var written *api.Secret
	err := sendWrite(ctx, func(ctx context.Context) (_ *api.Secret, err error) {
		written, err = e.client.Logical().WriteWithContext(ctx, path, versioned(data, int(version)))
		return written, err
	})
	if cli.IsStatus(err, http.StatusBadRequest) {
		if latest, readErr := e.kv.read(ctx, e.target); readErr == nil && latest.version != version {
			return nil, &editConflict{latest}
		}
	}
	if err != nil {
		return nil, err
	}

	e.warnOfRounding(ctx, data, version+1)
	return written, nil
}

// warnOfRounding reads the new version back, because Vault's KV version 2 returns numbers with the precision of a float64.
func (e *kvEdit) warnOfRounding(ctx context.Context, data map[string]any, version int64) {
	stored, err := e.kv.read(ctx, e.target)
	if err != nil || !stored.exists() || stored.version != version {
		return
	}

	for _, key := range cli.SortedKeys(data) {
		if !equalValues(data[key], stored.data[key]) {
			e.call.Warn(fmt.Sprintf("WARNING! The server rounded a number in %q. Quote it to keep its digits.", key))
		}
	}
}
