package backup

import (
	"flag"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/shell"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/doctor"
)

// describeCopies returns the refusal to choose between copies of a cluster.
// For the commands that lead to a restore, it adds a command for each choice. They are comments, so that pasting all runs none.
func describeCopies(c *cli.Call, refusal string, choices []offsite.Snapshot) string {
	lines := []string{cli.Printable(refusal)}
	if name := c.Words[len(c.Words)-1]; name != "restore" && name != "list" {
		return lines[0]
	}

	// Without these flags, the command could replace the data of another server.
	kept := []string{"ca-cert", "ca-path", "client-cert", "client-key", "force", "tls-server-name", "tls-skip-verify"}
	command := strings.Join(append([]string{"vault operator raft snapshot restore"}, c.AddressFlags()...), " ")
	c.Flags.Visit(func(f *flag.Flag) {
		if slices.Contains(kept, f.Name) {
			command += " -" + f.Name + "=" + shell.Quote(f.Value.String())
		}
	})

	lines = append(lines, "", "To list the secrets that differ:", "#   "+doctor.DiffCommand(choices[0].URL, choices[1].URL))
	lines = append(lines, "To choose, run one of these commands without its #:")
	for _, s := range choices {
		lines = append(lines, "#   "+command+" "+shell.Quote(cli.Printable(s.URL)))
	}
	lines = append(lines, "If the server waits in a restore block, set that block's url instead (with Helm, server.restore.url).")
	lines = append(lines, "To keep the data of a running cluster, follow docs/operations/backup.md#choose-between-two-copies")
	return strings.Join(lines, "\n")
}
