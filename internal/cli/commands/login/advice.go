package login

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// adviseMethod helps a person whose user name or method was sent as a token. It never prints the argument, which may be a token.
func adviseMethod(c *cli.Call, err error) error {
	isTokenByDefault := !c.Given("method") && len(c.Args) == 1
	if !c.ErrIsTerminal || !isTokenByDefault || !cli.IsStatus(err, http.StatusForbidden) {
		return err
	}

	hasPrefix := func(prefix string) bool { return strings.HasPrefix(c.Args[0], prefix) }
	meansToken := c.Args[0] == "-" || slices.ContainsFunc([]string{"token=", "hvs.", "hvb."}, hasPrefix)
	if meansToken {
		return err
	}

	e := cli.Explain(err)
	e.Advice = "Without -method, the argument is sent as a token.\n" + firstLoginAdvice(c.Words[0]+" login")
	return e
}

// missingUsername also shows a person the context's last login, if that used the same method.
func (l *login) missingUsername(c *cli.Call) error {
	err := cli.Usagef("The user name is missing: add username=NAME")
	s := c.Options.Selection
	if !c.ErrIsTerminal || s.Name == "" {
		return err
	}

	last, found := c.ContextDir().RecallLogin(s.Name, s.Saved)
	if !found || !isRepeatable(last) || last.Method != l.method {
		return err
	}

	e := cli.Explain(err)
	e.Advice = fmt.Sprintf("To repeat the last login of context %q, run:", s.Name)
	e.Next = fmt.Sprintf("%s login -context=%s %s", c.Words[0], cli.ShellWord(s.Name), commandLine(last, s.Saved))
	return e
}
