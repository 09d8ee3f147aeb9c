package cli

import "slices"

const rootHelp = `
Store, issue and revoke secrets with a Strongroom server. "{program} help COMMAND" explains a command.

To start, set VAULT_ADDR to your server's address, and run "{program} login".
If you have no server yet, "{program} server -dev" starts one to try out.`

// Commands is the command table. It is built for every run, so nothing is shared between runs.
func Commands(build Build) *Command {
	operator := OperatorGroup(SetupCommand(), SnapshotGroup(), ExportCommand(), ImportCommand())
	return &Command{Help: rootHelp, Sub: slices.Concat(
		under("Common commands", LoginCommand(), StatusCommand(), KVGroup(), ReadCommand(), WriteCommand(), ListCommand(), DeleteCommand(), RunCommand()),
		under("Your session", ContextGroup(), WhoamiCommand(), LogoutCommand()),
		under("Access", AuthGroup(), PolicyGroup(), TokenGroup(), LeaseGroup(), NamespaceGroup(), AuditGroup()),
		under("Secrets", SecretsGroup(), PatchCommand(), ScanCommand(), RecoverCommand(), UnwrapCommand(), EventsGroup(), PKIGroup(), SSHCommand(), TransitGroup()),
		under("Servers", serverCommand(), operator, MonitorCommand(), DebugCommand(), PluginGroup(), VersionHistoryCommand()),
		under("Applications and Kubernetes", AgentCommand(), proxyCommand(), kubectlCommand(), injectorCommand(), driverCommand(), providerCommand(), tlsCommand()),
		under("Other commands", CompletionCommand(), pathHelpCommand(), printGroup(), versionCommand(build), Absent("transform"), Absent("hcp")),
	)}
}

// under lists commands below a heading in the help.
func under(heading string, section ...*Command) []*Command {
	section[0].Heading = heading
	return section
}
