package backup

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

const recoverHelp = `
Recovers a KV secret, a policy or a role from a snapshot. The rest of the live data does not change. The token needs
the recover capability. Without read on the path, the values are not compared, so an equal value is written again.

    $ {cmd} -dry-run secret/app
    $ {cmd} secret/app
    $ {cmd} -from=secret/app secret/app-old
    $ {cmd} -recursive -dry-run secret/team
    $ {cmd} -snapshot-id=ID sys/policies/acl/app

The command searches the snapshots of the cluster's schedules, and uses the newest one whose value differs from the
live data. It refuses to replace a value that was itself recovered. The search needs a token of the root namespace,
and read on a path that has a live value. To choose the snapshot yourself, load it with
"{program} operator raft snapshot load", and pass -snapshot-id.

In KV version 2, the snapshot's value becomes a new version. A secret that no longer exists is restored with its
history. You can write the path as secret/app or as secret/data/app. For anything other than a KV version 2
secret, the snapshot's value replaces the live value.

-recursive works on a folder: it recovers each missing path from the newest snapshot that has it. That includes
paths that were deleted on purpose, so try -dry-run first. Paths that have a live value do not change, unless you
add -overwrite. Their values then come only from the newest snapshot that has anything to recover. If older
snapshots have more policies, roles, or secrets of an earlier mount, the command lists them and exits with status 2.`

type recoverOptions struct {
	snapshotID, schedule, mount, from string
	version, cas                      int
	recursive, overwrite, dryRun      bool
}

func RecoverCommand() *cli.Command {
	return &cli.Command{
		Name: "recover", Synopsis: "Recover a secret, policy or role from a snapshot", Activity: "Recovering",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: cli.Formatted,
		Help: recoverHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			var o recoverOptions
			f.StringVar(&o.snapshotID, "snapshot-id", "",
				"`ID` of a loaded snapshot. Without this flag, the command searches the scheduled snapshots.")
			f.StringVar(&o.schedule, "auto-snapshot-config", "", "Search only the snapshots of the schedule with this `name`.")
			f.StringVar(&o.from, "from", "", "Source `path` in the snapshot. "+
				"Use this flag to recover the source's data to a different path. "+
				"The source and the destination must be on the same mount.")
			cli.OfferFrom(f, "from", cli.KVPaths)
			cli.MountFlag(f, &o.mount)
			f.IntVar(&o.version, "version", 0, "KV version 2: the version to recover. The default is the current version in the snapshot. "+
				"If the version that you name was destroyed after the snapshot was taken, "+
				"its data is restored under the same version number.")
			f.IntVar(&o.cas, "cas", -1, "KV version 2: write only if the live secret's current version is this number.")
			f.BoolVar(&o.recursive, "recursive", false, "Recover a folder, with its subfolders.")
			f.BoolVar(&o.overwrite, "overwrite", false, "With -recursive, also recover paths that have a live value.")
			f.BoolVar(&o.dryRun, "dry-run", false, "Print what would be recovered, without writing anything.")
			return cli.Request(o.run).Action()
		},
	}
}

func (o *recoverOptions) run(ctx context.Context, c *cli.Call, client *api.Client) error {
	needsSnapshotID := c.Given("snapshot-id") || c.Options.Curl // an empty shell variable must not start a search
	switch {
	case needsSnapshotID && o.snapshotID == "":
		return cli.Usagef("-snapshot-id is missing: run \"vault operator raft snapshot load\", and pass the snapshot_id that it prints")
	case o.snapshotID != "" && o.schedule != "":
		return cli.Usagef("Pass either -snapshot-id or -auto-snapshot-config, but not both")
	case c.Given("from") && cli.CleanPath(o.from) == "" && o.mount == "":
		return cli.Usagef("-from is empty: name the path to copy, or leave the flag out")
	case o.version < 0:
		return cli.Usagef("Invalid version %d: a version is an integer, starting at 1", o.version)
	case o.recursive && c.Given("version", "cas"):
		return cli.Usagef("-version and -cas apply to one secret: leave out -recursive")
	}

	target, err := o.resolve(ctx, c, client, c.Args[0])
	if err != nil {
		return err
	}
	source := target
	if c.Given("from") {
		source, err = o.resolve(ctx, c, client, o.from)
		if err != nil {
			return err
		}
	}

	isFolder := target.Key == "" || strings.HasSuffix(c.Args[0], "/")
	switch {
	case c.Options.Policy:
		c.Println(o.policy(cli.CleanPath(client.Namespace()), source, target))
		return nil
	case isFolder && !o.recursive:
		return cli.Usagef("%s is a folder: add -recursive", c.Args[0])
	case o.snapshotID == "":
		return o.newSearch(c, client, source, target).searchAndRecover(ctx)
	}

	if err := o.checkServer(ctx, c, client); err != nil {
		return err
	}

	if o.recursive {
		s := o.newSearch(c, client, source, target)
		return s.finishReport(s.recoverUnsettled(ctx, ""))
	}
	return o.recoverPath(ctx, c, client, source, target)
}

// checkServer fails unless the server supports recovery. A server that ignores recover_snapshot_id, such as OpenBao, would store the request
// body as the secret. The probe sends the snapshot ID to a path that needs no policy, where only a server that knows the ID rejects it.
func (o *recoverOptions) checkServer(ctx context.Context, c *cli.Call, client *api.Client) error {
	if c.Options.Curl {
		return nil
	}

	query := map[string][]string{"read_snapshot_id": {o.snapshotID}}
	_, err := client.Logical().ReadWithDataWithContext(ctx, "sys/internal/ui/mounts", query)
	switch {
	case err == nil:
		return cli.Responsef("This server cannot recover from a snapshot: check that the address is that of a Strongroom cluster")
	case cli.IsStatus(err, http.StatusBadRequest):
		return nil
	}
	return cli.APIError("Error reaching the server", err)
}

func (o *recoverOptions) recoverPath(ctx context.Context, c *cli.Call, client *api.Client, source, target cli.KVPath) error {
	path := target.APIPath("data")
	secret, err := o.sendRecovery(ctx, client, source, target)
	if err != nil {
		return cli.APIError("Error recovering "+c.ErrName(path), o.adviseRecursive(ctx, c, client, source, err))
	}
	if !c.IsTable() || secret.WrapInfo != nil {
		return c.PrintSecret(secret)
	}

	switch {
	case secret.Data["outcome"] == "unchanged":
		c.Success("Nothing to do: %s already has the snapshot's value", c.OutName(path))
	case o.dryRun:
		c.Printf("Dry run: %s would be %s", c.OutName(path), secret.Data["outcome"])
	case secret.Data["version"] != nil:
		c.Success("Data recovered to: %s (version %v)", c.OutName(path), secret.Data["version"])
	default:
		c.Success("Data recovered to: %s", c.OutName(path))
	}
	c.Warnings(recoverWarnings(secret))
	return nil
}

// recoverWarnings adds a warning if the server reports "updated" without having compared the values.
func recoverWarnings(secret *api.Secret) []string {
	if secret.Data["outcome"] == "updated" && secret.Data["not_compared"] == true {
		return append(secret.Warnings, "The values were not compared, because your token cannot read the path.")
	}
	return secret.Warnings
}

// resolve splits arg at its mount. Without -mount, a KV version 2 path may include data/ or metadata/.
func (o *recoverOptions) resolve(ctx context.Context, c *cli.Call, client *api.Client, arg string) (cli.KVPath, error) {
	target, err := cli.ResolveKV(ctx, c, client, o.mount, arg)
	if o.mount != "" {
		return target, err
	}
	if cli.IsStatus(err, http.StatusForbidden, http.StatusBadRequest) { // e.g. a disabled mount: sendRecovery reports it better
		return cli.KVPath{Key: cli.CleanPath(arg)}, nil
	}

	section, key, _ := strings.Cut(target.Key, "/")
	isAPIPath := section == "data" || section == "metadata"
	if target.V2 && isAPIPath {
		target.Key = key
	}
	return target, err
}

// errSpaceInSource refuses a source that a header cannot carry. HTTP drops a final space, so the server would copy another secret.
var errSpaceInSource = errors.New("a name that ends with a space can be recovered only to its own path")

// sendRecovery recovers one path. The client library's Recover cannot send a body.
func (o *recoverOptions) sendRecovery(ctx context.Context, client *api.Client, source, target cli.KVPath) (*api.Secret, error) {
	req := client.NewRequest(http.MethodPut, "/v1/"+target.APIPath("data"))
	req.Params.Set("recover_snapshot_id", o.snapshotID)
	if source != target {
		path := source.APIPath("data")
		if strings.HasSuffix(path, " ") {
			return nil, errSpaceInSource
		}
		if strings.HasPrefix(path, " ") { // the server removes the slash, which protects the space
			path = "/" + path
		}
		req.Headers.Set(api.RecoverSourcePathHeaderName, path)
	}

	body := map[string]any{}
	if o.dryRun {
		body["dry_run"] = true
	}
	if o.recursive && !o.overwrite {
		body["keep_existing"] = true
	}
	if o.version > 0 {
		body["version"] = o.version
	}
	if o.cas >= 0 {
		body["options"] = map[string]int{"cas": o.cas}
	}
	if err := req.SetJSONBody(body); err != nil {
		return nil, err
	}

	//lint:ignore SA1019 no other method sends both a query and a body
	resp, err := client.RawRequestWithContext(ctx, req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	secret, err := api.ParseSecret(resp.Body)
	return cmp.Or(secret, &api.Secret{}), err
}

// policy returns the rules that the command needs, for -output-policy. The client library does not know the recover capability.
func (o *recoverOptions) policy(namespace string, source, target cli.KVPath) string {
	wildcard := ""
	if o.recursive {
		wildcard = "/*"
	}

	rules := []cli.PolicyRule{{Path: target.APIPath("data") + wildcard, Capabilities: []string{"recover"}}}
	if source != target {
		rules = []cli.PolicyRule{
			{Path: target.APIPath("data") + wildcard, Capabilities: []string{"create", "update", "recover"}},
			{Path: source.APIPath("data") + wildcard, Capabilities: []string{"read", "recover"}},
		}
	}
	if o.recursive && source.V2 {
		rules = append(rules, cli.PolicyRule{Path: source.APIPath("metadata") + wildcard, Capabilities: []string{"list", "recover"}})
	} else if o.recursive {
		sourceRule := &rules[len(rules)-1]
		sourceRule.Capabilities = append(sourceRule.Capabilities, "list")
	}

	var texts []string
	if o.snapshotID == "" {
		if !o.recursive || o.overwrite { // the search compares the snapshots with the live value
			targetRule := &rules[0]
			targetRule.Capabilities = append([]string{"read"}, targetRule.Capabilities...)
		}
		if namespace != "" {
			texts = append(texts, "# Write this policy in the root namespace: the search needs a token of that namespace.")
			for i := range rules {
				rules[i].Path = namespace + "/" + rules[i].Path
			}
		}
		rules = append(rules, o.searchRules()...)
	}

	for _, rule := range rules {
		texts = append(texts, rule.String())
	}
	return strings.Join(texts, "\n")
}
