package cli

import (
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
	// Such a command may write, and VAULT_ADDR may have been set for only this one.
	address := c.Env(api.EnvVaultAddress)
	isExported := address == c.Options.Address && !c.Given("address")
	if address != "" && isExported {
		flags = append([]string{"-address=" + ShellWord(address)}, flags...)
	}

	c.printMessage(NoColour, advice+"\n    "+c.nextCommand(command, path, flags))
}

// nextCommand returns a command line for the same server and namespace. It leaves out -header and -mfa, which hold secrets.
func (c *Call) nextCommand(command, path string, flags []string) string {
	words := []string{c.Words[0], command}
	if c.Advice.Context != "" {
		words = append(words, "-context="+c.Advice.Context)
	}
	words = append(words, flags...)
	for _, name := range serverFlags() {
		if c.Given(name) {
			words = append(words, "-"+name+"="+ShellWord(c.Flags.Lookup(name).Value.String()))
		}
	}

	// The variable may be set for only this command. If it is empty, it still overrides a context's namespace.
	namespace, isSet := c.LookupEnv(api.EnvVaultNamespace)
	if isSet && namespace == c.Options.Namespace && !c.Given("namespace", "ns") {
		words = append(words, "-namespace="+ShellWord(namespace))
	}

	if strings.HasPrefix(path, "-") {
		words = append(words, "--")
	}
	return strings.Join(append(words, ShellWord(exactSpelling(path))), " ")
}
