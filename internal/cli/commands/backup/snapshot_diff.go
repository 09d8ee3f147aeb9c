package backup

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cluster/verify"
)

const snapshotDiffHelp = `
Lists the KV secrets that differ between two snapshots, and sums up the other differences, such as policies, mounts
and the data of other engines. The command needs no server, changes nothing, and prints no secret values.

` + notCompared + `

    $ {cmd} monday.snap tuesday.snap
    $ {cmd} -key-file=recovery-kit.yaml s3://backups/A.snap s3://backups/B.snap

A and B are files or URLs. A prefix stands for the snapshot that a restore would use. 'snapshot list -h' describes
the AWS_* variables.

In a server's pod, the command uses that server's auto seal. Elsewhere, it takes keys as 'snapshot verify' does.
For two snapshots of one cluster, the keys of either are enough. The exit code is 0 even if the snapshots differ.`

const notCompared = `Logins, tokens and leases are not compared.
Nor is an entity with only a generated name and one alias: a login creates those, but so can an administrator.`

// podConfig is the configuration that the chart starts a server with.
const podConfig = "/tmp/storageconfig.hcl"

func snapshotDiffCommand() *cli.Command {
	return &cli.Command{
		Name: "diff", Synopsis: "List the secrets that differ between two snapshots",
		Activity: "Comparing the snapshots", Status: cli.StatusEarly,
		Usage: "[options] A B", Min: 2, Max: 2, Output: cli.Local,
		Help: snapshotDiffHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			keys := declareSnapshotKeys(f)
			return withLocalFormat(f, func(ctx context.Context, c *cli.Call) error {
				if err := keys.readFile(c); err != nil {
					return err
				}
				return diffSnapshots(ctx, c, keys)
			})
		},
	}
}

// snapshotDiff is the JSON output of `operator raft snapshot diff`.
type snapshotDiff struct {
	A comparedSnapshot `json:"a"`
	B comparedSnapshot `json:"b"`
	*verify.Diff
}

type comparedSnapshot struct {
	Snapshot       string    `json:"snapshot"`
	Created        time.Time `json:"created"`
	ClusterID      string    `json:"cluster_id"`
	DamagedRecords int       `json:"damaged_records"`
}

func diffSnapshots(ctx context.Context, c *cli.Call, keys *snapshotKeys) error {
	var names [2]string
	var snaps [2]*verify.Snapshot
	for i := range snaps {
		one := *c
		one.Args = c.Args[i : i+1]
		source, err := openSnapshot(ctx, &one, &snapshotSelection{})
		if err != nil {
			return err
		}
		defer source.Close()

		if err := source.makeSeekable(ctx); err != nil {
			return err
		}
		names[i] = source.name
		snaps[i], err = verify.Open(ctx, source.file)
		if err != nil {
			return verifyError(fmt.Errorf("%s: %w", cli.Printable(source.name), err))
		}
	}

	if err := unsealPair(ctx, c, snaps[0], snaps[1], keys, serverConfig(c)); err != nil {
		return err
	}
	diff, err := verify.Compare(ctx, snaps[0], snaps[1])
	if err != nil {
		return verifyError(err)
	}

	describe := func(name string, r *verify.Report) comparedSnapshot {
		return comparedSnapshot{name, r.Created, r.ClusterID, r.DamagedRecords}
	}
	result := snapshotDiff{describe(names[0], diff.A), describe(names[1], diff.B), diff}
	if err := c.Print(result, func() string { return result.table(cli.NameFormat(cli.Printable).On(c.OutIsTerminal)) }); err != nil {
		return err
	}

	for _, s := range []comparedSnapshot{result.A, result.B} {
		if s.DamagedRecords > 0 {
			c.Warn(fmt.Sprintf("\nWARNING! %s has %s, so the comparison may be incomplete. \"snapshot verify\" lists them.",
				cli.Printable(s.Snapshot), cli.CountOf(s.DamagedRecords, "damaged record")))
		}
	}
	return nil
}

// serverConfig returns the configuration of the server in this pod, or "".
func serverConfig(c *cli.Call) string {
	if c.Env("VAULT_K8S_POD_NAME") == "" {
		return ""
	}
	if _, err := os.Stat(podConfig); err != nil {
		return ""
	}
	return podConfig
}

// unsealPair tries the auto seals in serverConfig, unless the user has supplied keys. Then it uses, or asks for, the user's keys.
func unsealPair(ctx context.Context, c *cli.Call, a, b *verify.Snapshot, keys *snapshotKeys, serverConfig string) error {
	hasAutoSeal := a.Seal.Auto() || b.Seal.Auto()
	canUseServerSeal := serverConfig != "" && hasAutoSeal
	if canUseServerSeal && !c.Given("key-file", "config") {
		err := verify.UnsealBoth(ctx, a, b, func(snap *verify.Snapshot) error { return unsealWithAnySeal(ctx, c, snap, serverConfig) })
		if err == nil {
			return nil
		}

		reason, _, _ := strings.Cut(err.Error(), "\n")
		c.Warn("This server's seal does not decrypt the snapshots. " + reason)
	}

	return verify.UnsealBoth(ctx, a, b, func(snap *verify.Snapshot) error {
		_, err := keys.unseal(ctx, c, snap)
		return err
	})
}

func (d snapshotDiff) table(format cli.NameFormat) string {
	parts := []string{cli.Table([]string{
		cli.Row("Side", "Created", "Snapshot"),
		cli.Row("A", cli.FormatTime(d.A.Created), cli.Printable(d.A.Snapshot)),
		cli.Row("B", cli.FormatTime(d.B.Created), cli.Printable(d.B.Snapshot)),
	})}

	differences := map[string]string{
		verify.OnlyInA:         "only in A",
		verify.OnlyInB:         "only in B",
		verify.ValueDiffers:    "value differs",
		verify.MoreVersionsInA: "same value, more versions in A",
		verify.MoreVersionsInB: "same value, more versions in B",
		verify.MetadataDiffers: "same value, other metadata or history",
	}
	secrets := []string{cli.Row("Namespace", "Mount", "Secret", "Difference", "A", "B")}
	for _, s := range d.Secrets {
		secrets = append(secrets, cli.Row(format(cmp.Or(s.Namespace, "root")), format(s.Mount), format(s.Path),
			differences[s.Difference], describeSecretState(s.A), describeSecretState(s.B)))
	}

	other := []string{cli.Row("Namespace", "Other Records", "Only in A", "Only in B", "Different")}
	for _, o := range d.Other {
		subject := strings.TrimSpace(cli.Printable(o.Kind) + " " + format(o.Name))
		other = append(other, cli.Row(cli.Printable(cmp.Or(o.Namespace, "root")), subject, o.OnlyInA, o.OnlyInB, o.Different))
	}

	for _, rows := range [][]string{secrets, other} {
		if len(rows) > 1 {
			parts = append(parts, cli.Table(rows))
		}
	}

	summary := "The snapshots differ in " + cli.CountOf(len(d.Secrets), "KV secret")
	switch {
	case len(d.Other) > 0:
		summary += ", and in other records"
	case len(d.Secrets) == 0:
		summary = "No difference"
	}
	return strings.Join(append(parts, summary+". "+notCompared), "\n\n")
}

func describeSecretState(s *verify.SecretState) string {
	switch {
	case s == nil:
		return "-"
	case s.Damaged:
		return "damaged"
	case s.Updated.IsZero():
		return "exists"
	}

	text := fmt.Sprintf("version %d", s.Version)
	if s.Deleted {
		text += " (deleted)"
	}
	return text + ", " + s.Updated.Format(time.RFC3339)
}
