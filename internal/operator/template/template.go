// Package template renders the keys of a Secret from Go templates over a source's data. Templates come from people
// who may edit a namespace but not the operator, so a template can reach its data and nothing else: no file, network
// or environment; and its time, memory and output are bounded. It never puts a value of the source into an error.
package template

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	texttemplate "text/template"

	"github.com/strongroom/strongroom/internal/base/templateguard"
	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

const (
	maxOutput = 1 << 20   // bytes of all rendered keys: what a Secret may hold
	maxSource = 256 << 10 // bytes of all templates
	maxError  = 4 << 10   // bytes of an error that is worth redacting
	limit     = templatelimit.Limit(maxOutput)
)

// Error says which template fails, and why.
type Error struct {
	Key  string // of the Secret
	Line int    // in the template, from 1
	Text string
	// Missing is the key that the source lacks, if that is what is wrong.
	Missing string
}

// Error names the key and the line.
func (e *Error) Error() string {
	return fmt.Sprintf("template of key %q, line %d: %s", e.Key, e.Line, e.Text)
}

// Set is templates that are rendered together.
type Set struct {
	Keys    map[string]string // of the target → its template
	Sources map[string]string // name → text with {{ define }}s, which the templates may call; they make no keys
	// SaltKey returns the secret key from which bcrypt and htpasswd derive their salts. It is called only if a template uses
	// them. If it is nil, they fail.
	SaltKey func() []byte
	// Namespace is the Kubernetes namespace of the resource. Namespaces take turns at renders that need much memory or CPU time.
	Namespace string
}

// Render executes each template over secrets, which it sees as {{ .KEY }} and {{ .Secrets.KEY }}, and returns the
// results under the same keys. Every error is an *Error. If all that is wrong is keys that the source lacks, it tells
// the first and returns the results of the other templates too.
func Render(templates map[string]string, secrets map[string]any) (map[string][]byte, error) {
	data := Printable(secrets)
	data["Secrets"] = maps.Clone(data)
	return Set{Keys: templates}.Render(data, secrets)
}

// Printable is a copy of secrets in which null is the empty text; text/template would print <no value>.
func Printable(secrets map[string]any) map[string]any {
	data := make(map[string]any, len(secrets)+4)
	for key, value := range secrets {
		if value == nil {
			value = ""
		}
		data[key] = value
	}
	return data
}

// Render executes the templates over input. Values of secrets, which input holds in some form, never stand in an error.
// Errors and results are as the function Render's.
func (s Set) Render(input, secrets map[string]any) (map[string][]byte, error) {
	cpu := templatelimit.StartStopwatch()
	defer cpu.Stop()
	budget := &budget{cpu: cpu, slot: largeRender, namespace: s.Namespace}
	defer budget.release()

	hasher := &hasher{saltKey: s.SaltKey, calls: map[string]int{}}
	rendered := make(map[string][]byte, len(s.Keys))
	size := 0
	base := texttemplate.New("").Option("missingkey=error").Funcs(functions(budget, hasher))
	for _, name := range slices.Sorted(maps.Keys(s.Sources)) {
		if size += len(s.Sources[name]); size > maxSource {
			return nil, &Error{Key: name, Line: 1, Text: tooMuch}
		}
		if _, err := base.New(name).Parse(s.Sources[name]); err != nil {
			return nil, explain(name, err, secrets)
		}
	}
	var lacking error
	for _, key := range slices.Sorted(maps.Keys(s.Keys)) {
		if size += len(s.Keys[key]); size > maxSource {
			return nil, &Error{Key: key, Line: 1, Text: tooMuch}
		}
		hasher.key = key
		out, err := render(base, key, s.Keys[key], input, budget)
		if err != nil {
			problem := explain(key, err, secrets)
			if problem.Missing == "" {
				return nil, problem
			}
			if lacking == nil {
				lacking = problem
			}
			continue
		}
		rendered[key] = out
	}
	return rendered, lacking
}

var tooMuch = fmt.Sprintf("the total size of the templates exceeds %d KiB", maxSource>>10)

func render(base *texttemplate.Template, key, text string, data map[string]any, budget *budget) ([]byte, error) {
	set, err := base.Clone()
	if err != nil {
		return nil, err
	}
	parsed, err := set.New(key).Parse(text)
	if err != nil {
		return nil, err
	}
	if parsed.Tree == nil { // nothing in it
		return []byte{}, nil
	}
	for _, each := range parsed.Templates() {
		if each.Tree == nil {
			continue
		}
		// Clones share their trees' nodes, which instrumentTemplate changes.
		each.Tree = each.Tree.Copy()
		templateguard.Insert(each.Root)
		if err := instrumentTemplate(each.Root); err != nil {
			return nil, err
		}
	}
	budget.nesting = 0 // an earlier key may have failed inside a call
	// These are added after parsing, so that a template cannot call them itself.
	parsed.Funcs(texttemplate.FuncMap{tickName: budget.chargeIteration, callName: budget.chargeCall, stepName: budget.chargeStep, nestName: budget.chargeNesting})
	parsed.Funcs(texttemplate.FuncMap{printName: printed})
	parsed.Funcs(templateguard.Funcs(func() bool { return false }))
	out := &output{budget: budget, bytes: []byte{}}
	if err := parsed.Execute(out, data); err != nil {
		return nil, err
	}
	return out.bytes, nil
}

// output collects what a template writes, up to the budget.
type output struct {
	budget *budget
	bytes  []byte
}

func (o *output) Write(p []byte) (int, error) {
	o.budget.written += len(p)
	if err := limit.Check(o.budget.written); err != nil {
		return 0, err
	}
	o.bytes = append(o.bytes, p...)
	return len(p), nil
}

var (
	position = regexp.MustCompile(`^template: [^:]*:(\d+)(?::\d+)?: `)
	context  = regexp.MustCompile(`^executing "[^"]*" at <(.*?)>: `)
	counter  = regexp.MustCompile(`^error calling __[a-z]+: `)
	missing  = regexp.MustCompile(`map has no entry for key "(.*)"`)
	// text/template quotes the value in these.
	quoted = regexp.MustCompile(`(range can't iterate over|if/with can't use) (?s:.*)`)
)

// explain turns text/template's error into ours, without any value of the source.
func explain(key string, err error, secrets map[string]any) *Error {
	problem := &Error{Key: key, Line: 1}
	text := err.Error()
	if match := position.FindStringSubmatch(text); match != nil {
		problem.Line, _ = strconv.Atoi(match[1])
		text = text[len(match[0]):]
	}
	where := ""
	if match := context.FindStringSubmatch(text); match != nil {
		where, text = templateguard.Strip(match[1]), text[len(match[0]):]
	}
	var noValue *templateguard.NoValueError
	switch {
	case errors.As(err, &noValue):
		problem.Missing = noValue.Key
		problem.Text = noValue.Error()
		return problem
	case errors.Is(err, templatelimit.ErrTooLong):
		problem.Text = fmt.Sprintf("the result is longer than %d KiB, which is the size limit of a Secret", maxOutput>>10)
		return problem
	case missing.MatchString(text):
		name := missing.FindStringSubmatch(text)[1]
		names := slices.Sorted(maps.Keys(secrets))
		problem.Missing = name
		problem.Text = fmt.Sprintf("the source has no key %q; available keys: %s", name, list(names))
		return problem
	}
	text = quoted.ReplaceAllString(text, "$1 this value")
	text = counter.ReplaceAllString(redact(text, secrets), "")
	if where != "" && !strings.HasPrefix(where, "__") {
		text = where + ": " + text
	}
	problem.Text = text
	return problem
}

// redact hides the values of secrets in one pass. Repeated passes would let values that occur in "[redacted]" multiply it.
func redact(text string, secrets map[string]any) string {
	if len(text) > maxError {
		return "the error message is too long to show: check the types of the arguments"
	}
	hidden := make([]bool, len(text))
	for _, value := range leaves(secrets) {
		for i := 0; i+len(value) <= len(text); i++ {
			if strings.HasPrefix(text[i:], value) {
				copy(hidden[i:], slices.Repeat([]bool{true}, len(value)))
			}
		}
	}
	var out strings.Builder
	for i := range len(text) {
		switch {
		case !hidden[i]:
			out.WriteByte(text[i])
		case i == 0 || !hidden[i-1]:
			out.WriteString("[redacted]")
		}
	}
	return out.String()
}

// list names at most ten keys.
func list(names []string) string {
	switch {
	case len(names) == 0:
		return "none"
	case len(names) > 10:
		return strings.Join(names[:10], ", ") + fmt.Sprintf(" and %d more", len(names)-10)
	}
	return strings.Join(names, ", ")
}

// leaves lists the texts in value that are long enough to be worth hiding.
func leaves(value any) []string {
	var found []string
	switch v := value.(type) {
	case map[string]any:
		for _, element := range v {
			found = append(found, leaves(element)...)
		}
	case []any:
		for _, element := range v {
			found = append(found, leaves(element)...)
		}
	default:
		if text := textOf(v); len(text) >= 4 {
			found = append(found, text)
		}
	}
	return found
}

// Check parses the templates, without executing them. Every error is an *Error.
func (s Set) Check() error {
	base := texttemplate.New("").Funcs(functions(&budget{}, &hasher{}))
	for _, all := range []map[string]string{s.Sources, s.Keys} {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if len(all[name]) > maxSource { // Render would refuse it, and parsing deeply nested blocks takes much stack
				return &Error{Key: name, Line: 1, Text: tooMuch}
			}
			if _, err := base.New(name).Parse(all[name]); err != nil {
				return explain(name, err, nil)
			}
		}
	}
	return nil
}
