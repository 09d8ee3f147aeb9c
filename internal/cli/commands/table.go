package commands

import (
	"slices"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/admin"
	"github.com/strongroom/strongroom/internal/cli/commands/backup"
	"github.com/strongroom/strongroom/internal/cli/commands/engines"
	"github.com/strongroom/strongroom/internal/cli/commands/importexport"
	"github.com/strongroom/strongroom/internal/cli/commands/kv"
	"github.com/strongroom/strongroom/internal/cli/commands/logical"
	"github.com/strongroom/strongroom/internal/cli/commands/login"
	"github.com/strongroom/strongroom/internal/cli/commands/operator"
	"github.com/strongroom/strongroom/internal/cli/commands/run"
	"github.com/strongroom/strongroom/internal/cli/commands/setup"
)

const rootHelp = `
Store, issue and revoke secrets with a Strongroom server. "{program} help COMMAND" explains a command.
"{program} help options" lists the options that commands share.

To start, set VAULT_ADDR to your server's address, and run "{program} login".
If you have no server yet, "{program} server -dev" starts one to try out.`

// Table is the command table. It is built for every run, so nothing is shared between runs.
func Table(build cli.Build) *cli.Command {
	operatorGroup := operator.Group(setup.Command(), backup.SnapshotGroup(), importexport.ExportCommand(), importexport.ImportCommand())
	return &cli.Command{Help: rootHelp, Sub: slices.Concat(
		under("Common commands", login.Command(), operator.StatusCommand(), kv.Group(), logical.ReadCommand(), logical.WriteCommand(),
			logical.ListCommand(), logical.DeleteCommand(), run.Command()),
		under("Your session", login.ContextGroup(), login.WhoamiCommand(), login.LogoutCommand()),
		under("Access", admin.AuthGroup(), admin.PolicyGroup(), login.TokenGroup(), admin.LeaseGroup(), admin.NamespaceGroup(),
			admin.AuditGroup()),
		under("Secrets", admin.SecretsGroup(), logical.PatchCommand(), logical.ScanCommand(), backup.RecoverCommand(),
			logical.UnwrapCommand(), logical.EventsGroup(), engines.PKIGroup(), engines.SSHCommand(), engines.TransitGroup()),
		under("Servers", serverCommand(), operatorGroup, operator.MonitorCommand(), operator.DebugCommand(), admin.PluginGroup(),
			admin.VersionHistoryCommand()),
		under("Applications and Kubernetes", run.AgentCommand(), proxyCommand(), kubectlCommand(), injectorCommand(), driverCommand(),
			providerCommand(), tlsCommand()),
		under("Other commands", cli.CompletionCommand(), pathHelpCommand(), printGroup(), versionCommand(build),
			cli.Absent("transform"), cli.Absent("hcp")),
	)}
}

// under lists commands below a heading in the help.
func under(heading string, section ...*cli.Command) []*cli.Command {
	section[0].Heading = heading
	return section
}
