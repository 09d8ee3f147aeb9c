package login

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// repeatableArguments returns the arguments that a context may remember for a method. None of them is a secret.
// It returns nil for a method whose credential cannot be prompted for, so a one-off token does not replace a remembered login.
func repeatableArguments(method string) []string {
	switch method {
	case "userpass", "ldap", "radius":
		return []string{"username"}
	case "okta":
		return []string{"username", "provider"}
	case "oidc":
		return []string{"role", "listenaddress", "port", "callbackmode", "callbackmethod", "callbackhost", "callbackport", "skip_browser"}
	case "github":
		return []string{"mount"}
	case "cert":
		return []string{"name"}
	}
	return nil
}

// isRepeatable is false for a login that a later release or an editor wrote, and that this release would repeat only in part.
func isRepeatable(last cli.RememberedLogin) bool {
	allowed := repeatableArguments(last.Method)
	for name := range last.Arguments {
		if !slices.Contains(allowed, name) {
			return false
		}
	}
	return allowed != nil && last.Path != ""
}

// isBare reports whether a person is at the terminal, and has said neither how to log in nor what to print.
func isBare(c *cli.Call) bool {
	o := c.Options
	isInteractive := c.ReadPassword != nil && c.OutIsTerminal && c.ErrIsTerminal && !o.NonInteractive
	choosesLogin := len(c.Args) > 0 || c.Given("method", "path")
	choosesOutput := c.Given("no-store", "token-only", "field") || !c.IsTable() || o.WrapTTL.Duration != 0 || o.Curl || o.Policy
	return isInteractive && !choosesLogin && !choosesOutput
}

// recall turns a bare login into the context's last one. If there is none, it says so, because the prompt then asks for a token.
func (l *login) recall(c *cli.Call) {
	s := c.Options.Selection
	if s.Name == "" {
		return
	}

	last, found := c.ContextDir().RecallLogin(s.Name, s.Saved)
	if !found || !isRepeatable(last) {
		c.Note(fmt.Sprintf("Context %q remembers no login, so this asks for a token.\n%s", s.Name, firstLoginAdvice(c.Words[0]+" login")))
		return
	}

	namespace := cli.CleanPath(c.Options.Namespace)
	choosesNamespace := c.Given("namespace", "ns") || namespace != cli.CleanPath(s.Saved.Namespace)
	if choosesNamespace && namespace != last.Namespace { // the same mount path there may belong to other people
		c.Note(fmt.Sprintf("Context %q remembers a login in another namespace, so this asks for a token.\n"+
			`To repeat that login, run "%s login -namespace=%s".`, s.Name, c.Words[0], cli.ShellWord(last.Namespace)))
		return
	}

	l.repeats = &last
	l.method = last.Method
	l.path = last.Path
	c.Options.Namespace = last.Namespace
	c.Note(fmt.Sprintf("Logging in to context %q at %s, as last time: %s\nFor another user or a token, press Ctrl-C and pass -method.",
		s.Name, s.Saved.Address, commandLine(last, s.Saved)))
}

func firstLoginAdvice(command string) string {
	return fmt.Sprintf(`To log in with a password, run "%s -method=userpass username=NAME". Other methods include ldap and oidc.`, command)
}

// commandLine returns the flags and arguments that perform a login in a context.
func commandLine(last cli.RememberedLogin, saved cli.SavedContext) string {
	var words []string
	if last.Namespace != "" || saved.Namespace != "" {
		words = append(words, "-namespace="+cli.ShellWord(last.Namespace))
	}
	words = append(words, "-method="+last.Method)
	if last.Path != last.Method {
		words = append(words, "-path="+cli.ShellWord(last.Path))
	}

	for _, name := range cli.SortedKeys(last.Arguments) {
		words = append(words, name+"="+cli.ShellWord(last.Arguments[name]))
	}
	return strings.Join(words, " ")
}

// readArguments returns the method's arguments, and keeps a copy for remember.
// Remembered ones bypass the parser, which would read a value such as "@ada" from a file.
func (l *login) readArguments(c *cli.Call) (map[string]any, error) {
	data, err := c.Data(0)
	if err != nil {
		return nil, err
	}
	if l.repeats != nil {
		for name, value := range l.repeats.Arguments {
			data[name] = value
		}
	}

	l.arguments = maps.Clone(data)
	return data, nil
}

// remember follows a login whose token was saved. It cannot fail that login.
func (l *login) remember(c *cli.Call) {
	s := c.Options.Selection
	allowed := repeatableArguments(l.method)
	needsFlag := l.method == "cert" && c.Given("client-cert", "client-key")
	if s.Name == "" || allowed == nil || needsFlag {
		return
	}

	this := cli.RememberedLogin{Namespace: cli.CleanPath(c.Options.Namespace), Method: l.method, Path: l.path}
	for _, name := range allowed {
		value, _ := l.arguments[name].(string)
		if value == "" {
			continue
		}
		if this.Arguments == nil {
			this.Arguments = map[string]string{}
		}
		this.Arguments[name] = value
	}
	if last, _ := c.ContextDir().RecallLogin(s.Name, s.Saved); cli.SameJSON(last, this) {
		return
	}

	err := c.ContextDir().RememberLogin(s.Name, s.Saved, this)
	switch {
	case !c.ErrIsTerminal:
	case err != nil:
		c.Warn(fmt.Sprintf("WARNING! Context %q cannot remember this login, so pass -method again next time: %v", s.Name, err))
	default:
		c.Note(fmt.Sprintf(`Context %q remembers how you logged in. Next time, run "%s login".`, s.Name, c.Words[0]))
	}
}

// printRepeated reports a repeated login, without its token.
func printRepeated(c *cli.Call, secret *api.Secret) {
	expiry := "does not expire"
	if secret.Auth.LeaseDuration > 0 {
		expiry = "expires in " + cli.HumanSeconds(secret.Auth.LeaseDuration)
	}

	c.Warnings(secret.Warnings)
	c.Success("You are now authenticated. The token is saved, and %s.", expiry)
}
