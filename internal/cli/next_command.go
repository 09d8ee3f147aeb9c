package cli

import (
	"net/url"
	"strings"

	"github.com/hashicorp/vault/api"
)

// WithNextCommand adds to err a command for the user to run.
func WithNextCommand(c *Call, err error, advice, command, path string, flags ...string) error {
	e := Explain(err)
	e.Advice = advice
	e.Next = c.nextCommand(command, path, flags)
	return e
}

// NoteNextCommand writes advice, and a command for the user to run, to stderr.
func (c *Call) NoteNextCommand(advice, command, path string, flags ...string) {
	c.printMessage(NoColour, advice+"\n    "+c.nextCommand(command, path, flags))
}

// nextCommand returns a command line for the same server and namespace. It leaves out -header and -mfa, which hold secrets.
func (c *Call) nextCommand(command, path string, flags []string) string {
	words := []string{c.Words[0], command}
	if c.Advice.Context != "" {
		words = append(words, "-context="+c.Advice.Context)
	}
	words = append(words, c.AddressFlags()...)
	words = append(words, flags...)
	for _, name := range serverFlags() {
		isAddress := name == "address" || name == "agent-address"
		if c.Given(name) && !isAddress {
			words = append(words, "-"+name+"="+ShellWord(c.Flags.Lookup(name).Value.String()))
		}
	}

	// The variable may be set for only this command. If it is empty, it still overrides a context's namespace.
	namespace, isSet := c.LookupEnv(api.EnvVaultNamespace)
	isExported := isSet && namespace == c.Options.Namespace
	needsNamespace := isExported || c.spellsOutContext()
	if needsNamespace && !c.Given("namespace", "ns") {
		words = append(words, "-namespace="+ShellWord(c.Options.Namespace))
	}

	if strings.HasPrefix(path, "-") {
		words = append(words, "--")
	}
	return strings.Join(append(words, ShellWord(exactSpelling(path))), " ")
}

// AddressFlags returns the flags that send a printed command to this call's server, even from another environment.
// A variable may have been set, or emptied, for only this call. The caller adds a context that c.Advice names.
func (c *Call) AddressFlags() (flags []string) {
	isChosen := func(name, variable, address string) bool {
		exported, isSet := c.LookupEnv(variable)
		isExported := isSet && exported == address
		return isExported || c.Given(name)
	}
	o := c.Options

	if name := c.currentContext(); name != "" && !c.spellsOutContext() {
		flags = append(flags, "-context="+name)
	}
	if c.spellsOutContext() || isChosen("address", api.EnvVaultAddress, o.Address) {
		flags = append(flags, "-address="+ShellWord(withoutCredentials(o.Address)))
	}
	if isChosen("agent-address", api.EnvVaultAgentAddr, o.AgentAddress) {
		flags = append(flags, "-agent-address="+ShellWord(withoutCredentials(o.AgentAddress)))
	}
	return flags
}

// currentContext returns the context in use, unless the user named it for this call.
func (c *Call) currentContext() string {
	if c.Options.Selection == nil || c.Advice.Context != "" {
		return ""
	}
	return c.Options.Selection.Name
}

// spellsOutContext reports whether advice gives the current context's address and namespace instead of its name.
// With -context, the pasted command could ignore VAULT_TOKEN.
func (c *Call) spellsOutContext() bool {
	return c.currentContext() != "" && c.Env(api.EnvVaultToken) != ""
}

func withoutCredentials(address string) string {
	parsed, err := url.Parse(address)
	if err != nil || parsed.User == nil {
		return address
	}

	parsed.User = nil
	return parsed.String()
}
