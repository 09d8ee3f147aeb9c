package compare

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/shlex"
)

// A scenario is one file of requests or commands, with its loops expanded. It runs on a server of its own.
type scenario struct {
	name     string
	commands bool // each step is a shell command
	tls      bool
	steps    []step
	accepted []*acceptance // all of the file's, in order
}

// A step is a request, a command, or a directive such as !sleep.
type step struct {
	line     int
	text     string
	accepted []*acceptance
}

func (s step) isDirective() bool { return strings.HasPrefix(s.text, "!") }

// compared returns the steps that have a result.
func (s *scenario) compared() []step {
	var steps []step
	for _, step := range s.steps {
		if !step.isDirective() {
			steps = append(steps, step)
		}
	}
	return steps
}

// loadScenarios reads the scenario files in order of name. A file of commands keeps its extension in its name.
func loadScenarios(t *testing.T) []*scenario {
	t.Helper()
	var all []*scenario
	for _, file := range must(filepath.Glob("scenarios/*"))(t) {
		s, err := parseScenario(strings.TrimSuffix(filepath.Base(file), ".txt"), string(must(os.ReadFile(file))(t)))
		if err != nil {
			t.Fatalf("%s:%v", file, err)
		}
		all = append(all, s)
	}
	if len(all) == 0 {
		t.Fatal("there are no scenario files")
	}
	return all
}

type scenarioParser struct {
	*scenario
	prefix    string   // replaces ./ at the start of a path
	loop      []string // the open loop's variable and values
	loopStart int      // index of its first step
	always    []*acceptance
}

func parseScenario(name, text string) (*scenario, error) {
	p := scenarioParser{scenario: &scenario{name: name, commands: strings.HasSuffix(name, ".cli")}}
	for i, line := range strings.Split(text, "\n") {
		if err := p.parseLine(i+1, strings.TrimSpace(line)); err != nil {
			return nil, fmt.Errorf("%d: %w", i+1, err)
		}
	}
	if p.loop != nil {
		return nil, errors.New(" a !for has no !end")
	}
	for i := range p.steps {
		s := &p.steps[i]
		s.accepted = append(s.accepted[:len(s.accepted):len(s.accepted)], p.always...)
		if !p.commands && !s.isDirective() {
			if _, err := parseRequest(s.text); err != nil {
				return nil, fmt.Errorf("%d: %w", s.line, err)
			}
		}
	}
	return p.scenario, nil
}

var relativePath = regexp.MustCompile(`^(\w+) \./`)

func (p *scenarioParser) parseLine(number int, line string) error {
	directive, rest, _ := strings.Cut(line, " ")
	switch {
	case acceptanceStart.MatchString(line):
		return p.addAcceptance(number, line)
	case line == "" || line[0] == '#':
	case line == "!tls":
		p.tls = true
	case directive == "!at":
		p.prefix = rest
	case directive == "!for":
		words, err := splitWords(rest)
		if err != nil || len(words) < 3 || words[1] != "in" || p.loop != nil {
			return errors.New("a loop is written `!for NAME in VALUE ...`, and loops do not nest")
		}
		p.loop, p.loopStart = append(words[:1], words[2:]...), len(p.steps)
	case line == "!end" && p.loop != nil:
		p.expandLoop()
	case line[0] == '!' && directive != "!sleep" && directive != "!set":
		return fmt.Errorf("unexpected %s", directive)
	default:
		if m := relativePath.FindStringSubmatch(line); m != nil && !p.commands {
			line = m[1] + " " + p.prefix + line[len(m[0]):]
		}
		p.steps = append(p.steps, step{line: number, text: line})
	}
	return nil
}

func (p *scenarioParser) expandLoop() {
	body := append([]step(nil), p.steps[p.loopStart:]...)
	p.steps = p.steps[:p.loopStart]
	for i, value := range p.loop[1:] {
		for _, s := range body {
			s.text = strings.ReplaceAll(strings.ReplaceAll(s.text, "${"+p.loop[0]+"}", value), "${#}", strconv.Itoa(i))
			p.steps = append(p.steps, s)
		}
	}
	p.loop = nil
}

func (p *scenarioParser) addAcceptance(number int, line string) error {
	a, err := parseAcceptance(number, line)
	if err != nil {
		return err
	}
	p.accepted = append(p.accepted, a)
	if strings.HasPrefix(line, "# always") {
		p.always = append(p.always, a)
		return nil
	}
	if len(p.steps) == 0 {
		return errors.New("an accepted difference belongs below its request")
	}
	// Below an !end, the last request has one step for each round.
	last := p.steps[len(p.steps)-1].line
	for i := range p.steps {
		if s := &p.steps[i]; s.line == last {
			s.accepted = append(s.accepted[:len(s.accepted):len(s.accepted)], a)
		}
	}
	return nil
}

// splitWords splits a line as a shell does. A # starts no comment, and \n stays as it is written.
func splitWords(line string) ([]string, error) {
	words, err := shlex.Split(strings.NewReplacer("#", "\x01", `\n`, "\x02").Replace(line))
	for i, word := range words {
		words[i] = strings.NewReplacer("\x01", "#", "\x02", `\n`).Replace(word)
	}
	return words, err
}

// must returns a function that fails the test on an error, and otherwise returns the value.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
