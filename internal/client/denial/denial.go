// Package denial formats and parses the explanation of a denied request. The operator appends it to a status message, and the kubectl
// plugin reads it from there. A tenant controls the server and parts of the message, so Explain sanitizes the text, and Split
// accepts only a well-formed command.
package denial

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/base/printable"
)

// ExplainPath is the API path that explains a request of the calling token.
const ExplainPath = "sys/access/explain-self"

const (
	maxText       = 500 // bytes
	textPrefix    = ". The server explains: "
	commandPrefix = " For details, run `"
	ellipsis      = "…"
)

var shellSafe = regexp.MustCompile(`^\w[\w./@:+=,-]*$`)

// commandShape matches what explainCommand returns. Other parts of a status message can come from a tenant.
var commandShape = regexp.MustCompile(
	`^vault policy explain -role=[\w./@:+=,-]+( -namespace=[\w./@:+=,-]+)? -capability=\w+ -api \w[\w./@:+=,-]*$`)

// Request is a request that a server denied.
type Request struct {
	Namespace  string // Vault namespace
	Path       string // API path within Namespace
	Capability string
}

// Query returns the parameters for ExplainPath.
func (r Request) Query() url.Values {
	return url.Values{"path": {r.Path}, "path_type": {"api"}, "capability": {r.Capability}}
}

// Role is the role that the denied token logged in with.
type Role struct{ Namespace, Method, Mount, Name string }

// Explanation says why a request was denied. The zero value means that the cause is unknown.
type Explanation struct {
	Text    string // the server's summary and hints, on one line
	Command string // prints the details; may be empty
}

// Explain converts a server's report. It returns the zero value if the report allows the request without hints or restrictions.
func Explain(report accessreport.Explanation, role Role, request Request) Explanation {
	plainlyAllowed := report.Allowed && len(report.Hints) == 0 && len(report.Restrictions) == 0
	if report.Summary == "" || plainlyAllowed {
		return Explanation{}
	}

	sentences := []string{report.Summary}
	for _, hint := range report.Hints {
		sentences = append(sentences, hint.Message)
	}

	// A tenant chooses the server, so its text must not control a terminal or imitate the command.
	text := printable.Line(strings.ReplaceAll(truncate(strings.Join(sentences, " "), maxText), "`", " "))
	return Explanation{Text: text, Command: explainCommand(role, request)}
}

// explainCommand returns the CLI command that prints the details.
// It runs in the role's namespace, so there is none for a request outside it.
func explainCommand(role Role, request Request) string {
	roleNamespace := namespacePrefix(role.Namespace)
	path, inside := strings.CutPrefix(namespacePrefix(request.Namespace)+request.Path, roleNamespace)
	if !inside {
		return ""
	}

	if role.Method == v1beta1.MethodAppRole { // the operator knows only the role ID
		role.Name = ""
	}
	mount := shellSafeArgument(strings.Trim(role.Mount, "/"), "MOUNT")
	line := "vault policy explain -role=auth/" + mount + "/role/" + shellSafeArgument(role.Name, "ROLE")
	if roleNamespace != "" {
		line += " -namespace=" + shellSafeArgument(strings.TrimSuffix(roleNamespace, "/"), "NAMESPACE")
	}
	return line + " -capability=" + request.Capability + " -api " + shellSafeArgument(path, "PATH")
}

func namespacePrefix(namespace string) string {
	namespace = strings.Trim(namespace, "/")
	if namespace == "" || namespace == "root" {
		return ""
	}
	return namespace + "/"
}

// shellSafeArgument replaces a value that a shell would interpret: a tenant chooses the value, and an administrator pastes the command.
func shellSafeArgument(value, placeholder string) string {
	if shellSafe.MatchString(value) {
		return value
	}
	return placeholder
}

// AppendTo adds as much of e to message as fits in limit bytes. It never shortens the message or the command.
func (e Explanation) AppendTo(message string, limit int) string {
	room := limit - len(message) - len(textPrefix)
	if e.Text == "" || room <= len(ellipsis) {
		return message
	}

	text := e.Text + commandPrefix + e.Command + "`"
	if e.Command == "" || len(text) > room {
		text = truncate(e.Text, room)
	}
	return message + textPrefix + text
}

// Split reverses AppendTo.
func Split(full string) (message string, e Explanation) {
	message, e.Text, _ = strings.Cut(full, textPrefix)
	if i := strings.LastIndex(e.Text, commandPrefix); i >= 0 && strings.HasSuffix(e.Text, "`") {
		e.Command = strings.TrimSuffix(e.Text[i+len(commandPrefix):], "`")
		e.Text = e.Text[:i]
	}
	if !commandShape.MatchString(e.Command) {
		e.Command = ""
	}
	return message, e
}

func truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
}
