package backup

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
	"github.com/strongroom/strongroom/internal/cluster/verify"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/internal/usertext"
)

const snapshotVerifyHelp = `
Checks that a snapshot is intact and that your keys can decrypt it. The command decrypts every record in memory,
and reports what the snapshot contains. It needs no server and prints no secrets.

The command prompts for the unseal keys. You can also pass them with -key-file or on stdin. The file or stdin must
contain either one key per line, or the output of 'operator init'. The command checks every key that you pass.

    $ {cmd} backup.snap
    $ {cmd} -key-file=init.json s3://backups/vault

With an auto seal, pass the server's configuration file instead of unseal keys. If a transit seal's token is not in
that file, set the token in VAULT_FROM_SEAL_TOKEN. Add -key-file to check the recovery keys too. If the cluster has
several seals, any one of them is enough, but this command cannot use a TPM seal. If one of the seals is "shamir",
the key shares alone can decrypt the snapshot.

    $ {cmd} -config=vault.hcl backup.snap

The exit code is 2 if the snapshot is damaged or the keys cannot decrypt it.`

// snapshotKeys holds the flags that supply the keys to a snapshot.
type snapshotKeys struct {
	file, config string
	fromFile     []string // the keys in file
	entered      []string // the keys from stdin or the last prompt
}

func declareSnapshotKeys(f *flag.FlagSet) *snapshotKeys {
	keys := &snapshotKeys{}
	f.StringVar(&keys.file, "key-file", "",
		"`File` with the unseal keys: one per line, a recovery kit, or the output of 'operator init'.")
	f.StringVar(&keys.config, "config", "",
		"The server's configuration `file` or directory. The auto seal configured there decrypts the snapshot.")
	return keys
}

func snapshotVerifyCommand() *cli.Command {
	return &cli.Command{
		Name: "verify", Synopsis: "Check offline that your keys can decrypt a snapshot",
		Activity: "Verifying the snapshot", Status: cli.StatusEarly,
		Usage: "[options] FILE|s3://BUCKET/PREFIX", Min: 1, Max: 1, Output: cli.Local,
		Help: snapshotVerifyHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			keys := declareSnapshotKeys(f)
			selection := declareSelection(f)
			return withLocalFormat(f, func(ctx context.Context, c *cli.Call) error {
				if err := keys.readFile(c); err != nil {
					return err
				}

				source, err := openSnapshot(ctx, c, selection)
				if err != nil {
					return err
				}
				defer source.Close()
				return verifySnapshot(ctx, c, source, keys)
			})
		},
	}
}

// readFile reads -key-file, so that a mistake there is reported before a long download.
func (k *snapshotKeys) readFile(c *cli.Call) error {
	if !c.Given("key-file") {
		return nil
	}

	from := c.Stdin
	if k.file != "-" {
		file, err := os.Open(k.file)
		if err != nil {
			return cli.Usagef("Error reading the keys: %w", err)
		}
		defer file.Close()
		from = file
	}

	content, err := io.ReadAll(io.LimitReader(from, cli.MaxTyped))
	if err != nil {
		return cli.Usagef("Error reading the keys: %w", err)
	}
	defer clear(content)

	text, err := usertext.Decode(content)
	if err != nil {
		return cli.Usagef("Error reading the keys in %s: %w", k.file, err)
	}
	k.fromFile, err = keyshare.Parse(text, "in "+k.file)
	if err != nil {
		return err
	}
	if len(k.fromFile) == 0 {
		return cli.Usagef("Error reading the keys: %s is empty", k.file)
	}
	return nil
}

// verification is the JSON output of `operator raft snapshot verify`.
type verification struct {
	Snapshot string `json:"snapshot"`
	*verify.Report
	RejectedKeys []int `json:"rejected_keys"` // 1-based positions of the given keys that do not match
}

func verifySnapshot(ctx context.Context, c *cli.Call, source *snapshotSource, keys *snapshotKeys) error {
	if err := source.makeSeekable(ctx); err != nil {
		return err
	}
	snap, err := verify.Open(ctx, source.file)
	if err != nil {
		return verifyError(err)
	}

	rejected, err := keys.unseal(ctx, c, snap)
	if err != nil {
		return err
	}

	report, err := snap.Verify(ctx)
	if err != nil {
		return verifyError(err)
	}
	result := verification{source.name, report, append([]int{}, rejected...)}
	if err := c.Print(result, result.table); err != nil {
		return err
	}

	if len(rejected) > 0 {
		c.Warn(fmt.Sprintf("\nWARNING! Some of the given keys are not valid for this snapshot: %s. "+
			"The remaining keys were enough to decrypt it.", keyPositions(rejected)))
	}
	if report.DamagedRecords > 0 {
		return cli.Responsef("\nThe snapshot is damaged: %d of its %d records cannot be decrypted. "+
			"Those records were already damaged in the cluster that took the snapshot.\n"+
			"They would still be damaged after a restore. Verify an older snapshot, which may contain intact copies.",
			report.DamagedRecords, report.Records)
	}
	if c.IsTable() {
		c.Printf("\nSuccess! The snapshot opens, and all %d records are intact.", report.Records)
	}
	return nil
}

func verifyError(err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return cli.Usagef("Interrupted: the snapshot was not verified")
	case errors.Is(err, verify.ErrForeign):
		return cli.Responsef(foreignSnapshotAdvice)
	case errors.Is(err, snapshot.ErrDamaged), errors.Is(err, verify.ErrAltered):
		return cli.Responsef("Error verifying the snapshot: %w. Use another copy, or an older snapshot", err)
	}
	return cli.Usagef("Error reading the snapshot: %w", err)
}

// unseal opens snap, and returns the positions of the given keys that do not match.
func (k *snapshotKeys) unseal(ctx context.Context, c *cli.Call, snap *verify.Snapshot) (rejected []int, err error) {
	useShares := k.config == "" && snap.Seal.SharesUnseal()
	if snap.Seal.Auto() && !useShares {
		return unsealWithConfig(ctx, c, snap, k)
	}
	return unsealWithShares(ctx, c, snap, k)
}

func unsealWithShares(ctx context.Context, c *cli.Call, snap *verify.Snapshot, keys *snapshotKeys) (rejected []int, err error) {
	if keys.config != "" {
		return nil, cli.Usagef("This snapshot has no auto seal: leave out -config, and give %s", keysNeeded(snap, "unseal"))
	}

	if keys.entered != nil { // for another snapshot
		rejected, err = snap.UnsealWithShares(ctx, keys.entered)
		if err == nil || c.ReadPassword == nil {
			return rejected, keysError(snap, "unseal", err)
		}
	}

	shares := keys.fromFile
	switch {
	case shares != nil: // from -key-file
	case c.ReadPassword == nil: // stdin is not a terminal
		text, err := c.PipedSecret(ctx, "Unseal Key")
		if err != nil {
			return nil, cli.Usagef("No keys on stdin. The snapshot needs %s. "+
				"Pipe the keys in, pass -key-file, or run the command in a terminal (kubectl exec -it)", keysNeeded(snap, "unseal"))
		}
		shares, err = keyshare.Parse(text, "on stdin")
		if err != nil {
			return nil, err
		}
		keys.entered = shares
	case c.Options.NonInteractive:
		return nil, cli.Usagef("The snapshot needs %s, but -non-interactive disables the prompt. Pipe the keys in, or pass -key-file",
			keysNeeded(snap, "unseal"))
	default:
		fmt.Fprintf(c.Stderr, "The snapshot needs %s.\n", keysNeeded(snap, "unseal"))
		shares, err = keyshare.Prompt(ctx, c, "Unseal Key %d of %d", snap.Seal.Threshold)
		if err != nil {
			return nil, err
		}
		keys.entered = shares
	}

	rejected, err = snap.UnsealWithShares(ctx, shares)
	return rejected, keysError(snap, "unseal", err)
}

func unsealWithConfig(ctx context.Context, c *cli.Call, snap *verify.Snapshot, keys *snapshotKeys) (rejected []int, err error) {
	if keys.config == "" && snap.Seal.Type == sysapi.MultiSeal {
		return nil, cli.Usagef("This snapshot's seals are %s. Recovery keys cannot decrypt the snapshot: only a seal can.\n"+
			"Pass the server's configuration with -config=FILE. The file needs only one of the seal stanzas.", snap.Seal.Describe())
	}
	if keys.config == "" {
		return nil, cli.Usagef("This snapshot is protected by a %s seal. Recovery keys cannot decrypt the snapshot: only the seal can.\n"+
			"Pass the server's configuration with -config=FILE. A file with only the seal stanza is enough.", snap.Seal.Type)
	}

	if err := unsealWithAnySeal(ctx, c, snap, keys.config); err != nil {
		return nil, err
	}
	if keys.fromFile == nil {
		return nil, nil
	}
	rejected, err = snap.CheckRecoveryKeys(keys.fromFile)
	return rejected, keysError(snap, "recovery", err)
}

// unsealWithAnySeal tries the snapshot's copies of the unseal key in turn, each with the configured seals of its type.
func unsealWithAnySeal(ctx context.Context, c *cli.Call, snap *verify.Snapshot, config string) error {
	var failures []string
	for _, p := range snap.Seal.AllCopies() {
		if p.Type == sysapi.ShamirSeal || p.PerNode {
			continue
		}

		err := unsealWithCopy(ctx, c, snap, config, p.Type, p.Sealed)
		if err == nil {
			for _, failure := range failures {
				c.Warn(
					fmt.Sprintf("WARNING! Could not use %s\nThe snapshot was decrypted with seal %q instead.\n", failure, p.Name))
			}
			return nil
		}

		name := cli.Printable(p.Type) + " seal"
		if p.Name != "" {
			name = fmt.Sprintf("seal %q", p.Name)
		}
		// Do not wrap err: the hints about VAULT_ADDR do not apply to a transit server.
		failures = append(failures, fmt.Sprintf("the snapshot's %s: %v", name, err))
	}

	shares := "leave out -config, and give " + keysNeeded(snap, "unseal")
	if len(failures) == 0 {
		return cli.Usagef("This snapshot's seals are %s. This command cannot use a TPM seal, which works only on its own node: %s",
			snap.Seal.Describe(), shares)
	}
	text := fmt.Sprintf("Error opening %s\n\nThe snapshot needs the seal and key that the cluster %s was using at %s.",
		strings.Join(failures, "\nError opening "), cli.Printable(snap.Meta.ClusterName), cli.FormatTime(snap.Meta.Created))
	if snap.Seal.SharesUnseal() {
		text += "\nOr " + shares + "."
	}
	return cli.Responsef("%s", text)
}

// unsealWithCopy decrypts one copy of the unseal key with a configured seal, and unseals the snapshot with it.
func unsealWithCopy(ctx context.Context, c *cli.Call, snap *verify.Snapshot, config, sealType string, sealed []byte) error {
	key, err := c.UnwrapUnsealKey(ctx, config, sealType, sealed)
	defer clear(key)
	if err != nil {
		return err
	}
	return snap.Unseal(ctx, key)
}

// keysNeeded returns a phrase such as "3 of the 5 unseal keys that vault-cluster-1 had at TIME".
func keysNeeded(snap *verify.Snapshot, kind string) string {
	keys := fmt.Sprintf("%d of the %d %s keys", snap.Seal.Threshold, snap.Seal.Shares, kind)
	if snap.Seal.Shares == 1 {
		keys = "the " + kind + " key"
	}
	return fmt.Sprintf("%s that %s had at %s", keys, cli.Printable(snap.Meta.ClusterName), cli.FormatTime(snap.Meta.Created))
}

// keysError explains why the shares did not match. kind is "unseal" or "recovery".
func keysError(snap *verify.Snapshot, kind string, err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, verify.ErrWrongKeys) {
		return cli.Responsef("These %s keys do not match the snapshot. The snapshot needs %s.\n"+
			"Check for a mistyped key. A snapshot from before a rekey needs the keys from before that rekey.", kind, keysNeeded(snap, kind))
	}

	few, ok := errors.AsType[*verify.TooFewKeysError](err)
	if !ok {
		return cli.Responsef("Error verifying the snapshot: %w", err)
	}

	text := fmt.Sprintf("Too few keys: got %d, and the snapshot needs %s.", few.Usable, keysNeeded(snap, kind))
	switch {
	case few.Encrypted:
		text += "\nSome of the given keys are PGP-encrypted. Decrypt each one first: base64 -d | gpg -d"
	case len(few.Malformed) > 0:
		text += fmt.Sprintf("\nThese keys are incomplete or belong to a different seal: %s. "+
			"A complete key is 44 characters long in base64.",
			keyPositions(few.Malformed))
	case few.Repeated:
		text += "\nA key that is given twice is counted only once."
	}
	return cli.Responsef("%s", text)
}

// keyPositions returns "key 2" or "keys 2, 4". It lists at most ten.
func keyPositions(positions []int) string {
	if len(positions) == 1 {
		return fmt.Sprintf("key %d", positions[0])
	}

	var listed []string
	for _, position := range positions[:min(10, len(positions))] {
		listed = append(listed, fmt.Sprint(position))
	}
	text := "keys " + strings.Join(listed, ", ")
	if len(positions) > 10 {
		text += " and more"
	}
	return text
}

func (v verification) table() string {
	sealing := fmt.Sprintf("shamir, %d of %d unseal keys", v.Seal.Threshold, v.Seal.Shares)
	if v.Seal.Type != "shamir" {
		sealing = v.Seal.Type
	}
	for i, s := range v.Seal.Seals {
		separator := ", "
		if i == 0 {
			separator = ": "
		}
		sealing += separator + cli.Printable(s.Name)
		if s.Type == sysapi.ShamirSeal {
			sealing += fmt.Sprintf(" (%d of %d key shares)", v.Seal.Threshold, v.Seal.Shares)
		} else if s.Type != s.Name {
			sealing += " (" + cli.Printable(s.Type) + ")"
		}
	}

	namespaces := []string{cli.Row("Namespace", "Policies", "Entities", "Tokens", "Leases")}
	engines := []string{cli.Row("Secrets Engine", "Type", "Contents")}
	methods := []string{cli.Row("Auth Method", "Type", "Contents")}
	for _, n := range v.Namespaces {
		namespaces = append(namespaces, cli.Row(cmp.Or(n.Path, "root"), n.Policies, n.Entities, n.Tokens, n.Leases))
		engines = append(engines, snapshotMountRows(n.Path, n.SecretsEngines)...)
		methods = append(methods, snapshotMountRows(n.Path, n.AuthMethods)...)
	}

	damaged := []string{cli.Row("Damaged Record", "Mount")}
	for _, d := range v.Damaged {
		damaged = append(damaged, cli.Row(cli.Printable(d.Key), d.Mount))
	}
	if more := v.DamagedRecords - len(v.Damaged); more > 0 {
		damaged = append(damaged, cli.Row(fmt.Sprintf("and %d more", more), ""))
	}

	parts := []string{cli.KeyValue(
		cli.Row("Snapshot", cli.Printable(v.Snapshot)),
		cli.Row("Created", cli.FormatTime(v.Created)+" ("+cli.FormatAge(time.Since(v.Created))+" ago)"),
		cli.Row("Cluster Name", v.ClusterName),
		cli.Row("Cluster ID", v.ClusterID),
		cli.Row("Server Version", v.ServerVersion),
		cli.Row("Seal", sealing),
		cli.Row("Key Term", v.KeyTerm),
		cli.Row("Records", v.Records),
	)}
	for _, rows := range [][]string{namespaces, engines, methods, damaged} {
		if len(rows) > 1 {
			parts = append(parts, cli.Table(rows))
		}
	}
	return strings.Join(parts, "\n\n")
}

func snapshotMountRows(namespace string, mounts []verify.Mount) []string {
	var rows []string
	for _, m := range mounts {
		var contents []string
		for _, noun := range cli.SortedKeys(m.Contents) {
			contents = append(contents, cli.CountOf(m.Contents[noun], strings.ReplaceAll(strings.TrimSuffix(noun, "s"), "_", " ")))
		}
		rows = append(rows, cli.Row(namespace+m.Path, m.Type, strings.Join(contents, ", ")))
	}
	return rows
}

// withLocalFormat declares -format for a command that needs no server, and applies it before the action runs.
func withLocalFormat(f *flag.FlagSet, action cli.Action) cli.Action {
	format := f.String("format", "", "Output format: \"table\", \"json\" or \"yaml\" (VAULT_FORMAT).")
	cli.Offer(f, "format", "table", "json", "yaml")
	return func(ctx context.Context, c *cli.Call) error {
		c.Options.Format = cmp.Or(*format, c.Env("VAULT_FORMAT"), "table")
		if !slices.Contains([]string{"table", "json", "yaml"}, c.Options.Format) {
			return cli.Usagef("Invalid output format: %s (valid: table, json, yaml)", c.Options.Format)
		}
		return action(ctx, c)
	}
}
