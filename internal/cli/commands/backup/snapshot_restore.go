package backup

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const snapshotRestoreHelp = `
Replaces all data of the cluster, tokens included, with a snapshot. The server checks the whole snapshot before
it changes anything.

    $ {cmd} backup.snap
    $ {cmd} s3://backups/vault
    $ {cmd} -at="2h ago" s3://backups/vault

With s3://BUCKET/PREFIX, the command restores the newest snapshot below the prefix. With s3://BUCKET/NAME.snap, it
restores that snapshot. The command downloads the snapshot to TMPDIR, checks it, and sends it to the server.
'snapshot list -h' describes the AWS_* variables.

To restore on a server that was never initialized, you need no token and no -force. Afterwards, unseal the server
with the unseal or recovery keys of the cluster that took the snapshot.

A running cluster accepts its own snapshots, and keeps its current keys and seals. With -force, it also accepts a
snapshot of another cluster. Every node is then sealed, and needs the keys or the auto seal of that other cluster.`

func snapshotRestoreCommand() *cli.Command {
	return &cli.Command{
		Name: "restore", Synopsis: "Replace all of the cluster's data with a snapshot",
		Activity: "Restoring the snapshot", Status: cli.StatusAlways,
		Usage: "[options] FILE|s3://BUCKET/PREFIX", Min: 1, Max: 1, Output: cli.Formatted,
		Help: snapshotRestoreHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			force := f.Bool("force", false, "Restore the snapshot even if it was not created with this cluster's keys.")
			selection := declareSelection(f)

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				path := snapshotPath
				if *force {
					path += "-force"
				}
				if c.Options.Curl || c.Options.Policy {
					return describeRestore(ctx, c, client, path, selection)
				}
				return restoreSnapshot(ctx, c, client, path, selection)
			}).Action()
		},
	}
}

// describeRestore substitutes a plain write for the streaming request, which the client library cannot describe.
func describeRestore(ctx context.Context, c *cli.Call, client *api.Client, path string, selection *snapshotSelection) error {
	if !isCatalogURL(c.Args[0]) {
		if err := selection.rejectFlags(c); err != nil {
			return err
		}
	} else if c.Options.Curl {
		return cli.Usagef("-output-curl-string needs a local snapshot file, because the request must contain the snapshot. " +
			"Download the snapshot first")
	}

	c.Upload = c.Args[0]
	_, err := client.Logical().WriteWithContext(ctx, path, nil)
	return err
}

func restoreSnapshot(ctx context.Context, c *cli.Call, client *api.Client, path string, selection *snapshotSelection) error {
	if isCatalogURL(c.Args[0]) { // fail before a long download
		if _, err := client.Sys().SealStatusWithContext(ctx); err != nil {
			return cli.APIError("Error reaching the server, so nothing was restored", err)
		}
	}

	source, err := openSnapshot(ctx, c, selection)
	if err != nil {
		return err
	}
	defer source.Close()

	warnings, err := uploadSnapshot(ctx, c, client, path, source)
	if err != nil {
		return err
	}
	if source.downloaded { // a restore from a file prints nothing on stdout, as in Vault
		c.Success("Restored %s\n", cli.Printable(source.name))
	}
	printSnapshotAge(c, source)

	status, err := sysapi.FetchStatus(ctx, client)
	for _, warning := range warnings {
		fmt.Fprintf(c.Stderr, "%s\n\n", cli.Wrap(warning, 100))
	}
	if err != nil {
		return nil // the restore has succeeded anyway
	}

	switch {
	case status.Sealed:
		c.Warn(stepsAfterRestore(status))
	case source.downloaded || len(warnings) > 0:
		fmt.Fprintln(c.Stderr, "The cluster is unsealed. "+
			"Tokens were restored from the snapshot too: log in again if your token is newer than the snapshot.")
	}
	return nil
}

func printSnapshotAge(c *cli.Call, source *snapshotSource) {
	meta, _, err := snapshot.State(bytes.NewReader(source.head))
	if err != nil || source.dated { // Vault's snapshots have another format
		return
	}
	fmt.Fprintf(c.Stderr, "The restored snapshot was taken at %s, %s ago.\n",
		cli.FormatTime(meta.Created), cli.FormatAge(time.Since(meta.Created)))
}

// stepsAfterRestore explains how to unseal a server after a restore.
func stepsAfterRestore(status *sysapi.SealStatus) string {
	const sealed = "The snapshot is restored, and the server is sealed now."
	kind, where := "unseal", "every node"
	if status.Restore != nil {
		where = "this node, and then any others,"
	}

	switch {
	case status.Migration:
		return sealed + " The snapshot has another seal than this server.\n" +
			"Unseal every node with \"vault operator unseal -migrate\", and the keys of the cluster that took the snapshot."
	case status.Type == sysapi.MultiSeal && status.Restore == nil:
		return sealed + " It unseals itself if it can use one of the seals of the\n" +
			"cluster that took the snapshot. If that cluster had a \"shamir\" seal, " +
			"you can also unseal the server with that cluster's key shares. Check with \"vault status\"."
	case status.RecoverySeal && status.Restore == nil:
		return fmt.Sprintf("%s It unseals itself if it can use the %s seal of the\n"+
			"cluster that took the snapshot. Check with \"vault status\". If the server stays sealed, check its log.", sealed, status.Type)
	case status.RecoverySeal:
		kind, where = "recovery", "this node"
	}

	keys := fmt.Sprintf("%d of the %d %s keys", status.T, status.N, kind)
	if status.N == 1 {
		keys = "the " + kind + " key"
	}
	return fmt.Sprintf("%s Next, unseal %s\nwith %s of the cluster that took the snapshot. "+
		"Then log in with a token from that cluster.\n\n    vault operator unseal", sealed, where, keys)
}

// postSnapshot streams the snapshot to the server, without a timeout or retries. complete reports whether all of it was sent.
func postSnapshot(
	ctx context.Context, c *cli.Call, client *api.Client, path string, source *snapshotSource,
) (resp *api.Response, complete bool, err error) {
	body := &cli.UploadBody{From: source.file, Progress: cli.NewProgress(c.IO, "Uploading", source.size, !source.downloaded)}
	if !source.seekable {
		body.From = &cli.OneShotReader{Source: source.file}
	}

	// The deferred calls restore the current values.
	defer client.SetClientTimeout(client.ClientTimeout())
	defer client.SetMaxRetries(client.MaxRetries())
	client.SetClientTimeout(0)
	client.SetMaxRetries(0)

	req := client.NewRequest(http.MethodPost, "/v1/"+path)
	req.Body = body
	//lint:ignore SA1019 the client's own restore drops the warnings, and cannot follow a redirect
	resp, err = client.RawRequestWithContext(ctx, req)
	body.Progress.Stop()
	if head := body.Head.Load(); head != nil {
		source.head = *head
	}
	return resp, body.Complete.Load(), err
}

// uploadSnapshot sends the snapshot to be restored, and returns the server's warnings.
func uploadSnapshot(ctx context.Context, c *cli.Call, client *api.Client, path string, source *snapshotSource) ([]string, error) {
	resp, complete, err := postSnapshot(ctx, c, client, path, source)
	if err != nil {
		return nil, uploadError(err, complete)
	}
	defer resp.Body.Close()

	if resp.StatusCode >= http.StatusMultipleChoices {
		return nil, cli.Responsef("Error installing the snapshot: the server redirects to %s, and nothing was restored. "+
			"Run the command again with that address", resp.Header.Get("Location"))
	}

	var response struct{ Warnings []string }
	_ = resp.DecodeJSON(&response) // a 204 has no body
	return response.Warnings, nil
}

// uploadError explains whether the failed request may have restored the snapshot.
func uploadError(err error, complete bool) error {
	resp, responded := errors.AsType[*api.ResponseError](err)
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted")
	}

	var advice string
	switch {
	case responded && resp.StatusCode == http.StatusRequestEntityTooLarge:
		advice = "\n\nA proxy in front of the server limits the size of requests. " +
			"Connect to the server directly, for example with kubectl port-forward."
	case responded && slices.Contains(resp.Errors, "Vault is sealed"):
		advice = "\n\nThis server already has data: see \"vault status\". " +
			"To replace that data, unseal the server first and restore with a token.\n" +
			"Or restore on a server with an empty data directory. " +
			"An empty server does not need to be unsealed first, and the restore needs no token."
	case responded && resp.StatusCode != http.StatusBadGateway && resp.StatusCode != http.StatusGatewayTimeout:
		// The response is the server's own, and explains itself.
	case complete:
		advice = "\n\nThe whole snapshot was sent, so the server may still restore it. " +
			"Check \"vault status\" and the server's log before you try again."
	default:
		advice = "\n\nThe server did not get the whole snapshot, so nothing was changed."
	}
	return cli.APIError("Error installing the snapshot", fmt.Errorf("%w%s", err, advice))
}
