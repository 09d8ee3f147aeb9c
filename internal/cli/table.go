package cli

import "fmt"

// commands is the command table. It is built for every run, so nothing is shared between runs.
func commands(program string, build Build) *command {
	root := &command{help: fmt.Sprintf(
		"Store, issue and revoke secrets with a %s server. \"%s <command> -h\" explains a command.", "Strongroom", program)}
	root.sub = []*command{
		agentCommand(), readCommand(), writeCommand(), deleteCommand(), listCommand(), kubectlCommand(), loginCommand(), serverCommand(), statusCommand(),
		auditGroup(), authGroup(), eventsGroup(), injectorCommand(), kvGroup(), leaseGroup(), monitorCommand(), namespaceGroup(), operatorGroup(), patchCommand(), pathHelpCommand(), policyGroup(),
		printGroup(), proxyCommand(), recoverCommand(), runCommand(), scanCommand(), secretsGroup(), sshCommand(), tlsCommand(), tokenGroup(), transitGroup(), unwrapCommand(), versionCommand(build),
		pluginGroup(), versionHistoryCommand(), debugCommand(), driverCommand(), providerCommand(),
		pkiGroup(), absent("transform"), absent("hcp"),
	}
	return root
}

// absent is a command of Vault's that a later release brings: it is named, so that a script that uses it
// learns why it failed.
func absent(name string) *command { return &command{name: name, absent: true} }
