package cli

import "slices"

const rootHelp = `
Store, issue and revoke secrets with a Strongroom server. "{program} help COMMAND" explains a command.

To start, set VAULT_ADDR to your server's address, and run "{program} login".
If you have no server yet, "{program} server -dev" starts one to try out.`

// Commands is the command table. It is built for every run, so nothing is shared between runs.
func Commands(build Build) *command {
	operator := operatorGroup(setupCommand(), snapshotGroup(), exportCommand(), importCommand())
	return &command{help: rootHelp, sub: slices.Concat(
		under("Common commands", loginCommand(), statusCommand(), kvGroup(), readCommand(), writeCommand(), listCommand(), deleteCommand(), runCommand()),
		under("Your session", contextGroup(), whoamiCommand(), logoutCommand()),
		under("Access", authGroup(), policyGroup(), tokenGroup(), leaseGroup(), namespaceGroup(), auditGroup()),
		under("Secrets", secretsGroup(), patchCommand(), scanCommand(), recoverCommand(), unwrapCommand(), eventsGroup(), pkiGroup(), sshCommand(), transitGroup()),
		under("Servers", serverCommand(), operator, monitorCommand(), debugCommand(), pluginGroup(), versionHistoryCommand()),
		under("Applications and Kubernetes", agentCommand(), proxyCommand(), kubectlCommand(), injectorCommand(), driverCommand(), providerCommand(), tlsCommand()),
		under("Other commands", completionCommand(), pathHelpCommand(), printGroup(), versionCommand(build), absent("transform"), absent("hcp")),
	)}
}

// under lists commands below a heading in the help.
func under(heading string, section ...*command) []*command {
	section[0].heading = heading
	return section
}
