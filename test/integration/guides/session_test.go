//go:build clients

package guides_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/terminal"
)

const (
	serverAddr   = "https://vault.example.com:8200"
	retryTimeout = time.Minute
)

// session is a reader's shell and server, in the state that docs/README.md describes:
// the server is unsealed, the reader is logged in as root, and KV version 2 is mounted at secret/.
type session struct {
	terminal *terminal.Terminal
	server   *cluster.Cluster
	tlsDir   string // has tls.crt and tls.key, which the shell and the server trust

	// values replace text in blocks, usually placeholders such as <TOKEN>. They are evaluated only when a block needs them.
	values map[string]func() string
	// before has functions to call before the first block of a section, by heading.
	before map[string]func()
	// runSQL runs the blocks of language sql.
	runSQL func(statements string)

	transcript string // all output so far
	jobs       int    // blocks started in the background
}

func newSession(t *testing.T) *session {
	s := &session{tlsDir: t.TempDir(), values: map[string]func() string{}, before: map[string]func(){}}
	check(t, cluster.WriteCertificate(s.tlsDir, "guides", hosts...))
	trust := "SSL_CERT_FILE=" + filepath.Join(s.tlsDir, "tls.crt")
	s.server = cluster.NewWith(t, cluster.Options{
		TLSDir: s.tlsDir, Env: []string{trust}, Patience: 3, Config: "ui = true", Host: func(int) string { return "127.0.0.1" },
	})
	check(t, s.server.Ready(t.Context()))
	s.terminal = terminal.Open(t, t.TempDir(), nil, "VAULT_ADDR="+serverAddr, trust, "CURL_CA_BUNDLE="+filepath.Join(s.tlsDir, "tls.crt"),
		"HOME="+os.Getenv(homeVariable), "PATH="+s.server.BinDir+":/usr/local/bin:"+os.Getenv("PATH"))
	s.run(t, "vault login -no-print "+s.server.Keys.Root+"\nvault secrets enable -path=secret kv-v2")
	s.fill("<ROOT_TOKEN>", s.server.Keys.Root)
	return s
}

// run types commands that are not on the page. They must succeed.
func (s *session) run(t *testing.T, commands string) (output string) {
	t.Helper()
	output, err := s.terminal.Type(t.Context(), commands)
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return output
}

// fill replaces a placeholder with a fixed value.
func (s *session) fill(placeholder, value string) {
	s.values[placeholder] = func() string { return value }
}

// capture replaces a placeholder with a value that the reader copies from earlier output: the first group of the last match.
func (s *session) capture(t *testing.T, placeholder, pattern string) {
	s.values[placeholder] = func() string {
		matches := regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(s.transcript, -1)
		if matches == nil {
			t.Fatalf("no earlier output has a value for %s", placeholder)
		}
		return matches[len(matches)-1][1]
	}
}

// save writes a file. A relative name is in the shell's initial directory.
func (s *session) save(t *testing.T, name, content string) {
	t.Helper()
	if !filepath.IsAbs(name) {
		name = filepath.Join(s.terminal.Dir, name)
	}
	writeFile(t, name, content)
}

// follow runs the blocks of a page. If sections are given, it runs only those: a page can build on another.
func (s *session) follow(t *testing.T, page string, sections ...string) {
	t.Helper()
	seen := map[string]bool{}
	for _, b := range readPage(t, page) {
		if len(sections) > 0 && !slices.Contains(sections, b.Section) {
			continue
		}
		seen[b.Section] = true
		if prepare := s.before[b.Section]; prepare != nil {
			delete(s.before, b.Section)
			prepare()
		}
		if b.Has(markFile) {
			s.save(t, b.Marks[markFile], s.substitute(t, b))
		} else if runsHere(b) {
			output, err := s.runBlock(t, b)
			s.transcript += output
			if t.Logf("%s.md:%d\n%s%s", page, b.Line, b.Text, output); err != nil {
				t.Fatalf("docs/%s.md:%d: %v", page, b.Line, err)
			}
		}
	}
	if len(sections) == 0 {
		sections = slices.Collect(maps.Keys(s.before))
	}
	for _, section := range sections {
		if !seen[section] {
			t.Fatalf("docs/%s.md has no blocks under the heading %q", page, section)
		}
	}
}

// substitute returns the block's text with all values filled in.
func (s *session) substitute(t *testing.T, b *markdown.Block) string {
	t.Helper()
	text := b.Text
	for _, placeholder := range slices.Sorted(maps.Keys(s.values)) {
		if strings.Contains(text, placeholder) {
			text = strings.ReplaceAll(text, placeholder, s.values[placeholder]())
		}
	}
	if missing := regexp.MustCompile(`<[A-Z][A-Z0-9_]*>`).FindString(text); missing != "" {
		t.Fatalf("line %d: the page's fixture has no value for %s", b.Line, missing)
	}
	return text
}

// runBlock runs a block, and compares the result with its marks and with the output that the page shows.
func (s *session) runBlock(t *testing.T, b *markdown.Block) (output string, err error) {
	text, retry := s.substitute(t, b), b.Has(markRetry)
	switch {
	case b.Lang == "sql" && s.runSQL == nil:
		return "", errors.New("the page's fixture has no database")
	case b.Lang == "sql":
		s.runSQL(text)
		return "", nil
	case b.Has(markBackground):
		text, retry = s.startJob(t, text, b.Marks[markBackground]), true
	}
	run := func(context.Context) (err error) {
		output, err = s.terminal.Type(t.Context(), text)
		if b.Has(markFails) {
			err = expectFailure(b, err)
		}
		if err == nil && b.Output != nil {
			err = matchOutput(output, b.Output.Text)
		}
		if err == nil && b.Output != nil && b.Has(markExact) {
			err = matchExactOutput(output, b.Output.Text)
		}
		return err
	}
	ctx, cancel := context.WithTimeout(t.Context(), retryTimeout)
	defer cancel()
	if retry {
		err = poll.Wait(ctx, run)
	} else {
		err = run(ctx)
	}
	return output, err
}

// startJob runs commands as if in a second terminal. It returns a command that prints their output,
// and that succeeds if they are still running and have printed readyText.
func (s *session) startJob(t *testing.T, commands, readyText string) (check string) {
	s.jobs++
	job := fmt.Sprintf("/run/job%d", s.jobs)
	writeFile(t, job+".sh", commands)
	writeFile(t, job+".ready", readyText+"\n")
	s.run(t, fmt.Sprintf("(bash -e %[1]s.sh </dev/null >%[1]s.log 2>&1; touch %[1]s.exited) & disown", job))
	check = fmt.Sprintf("cat %[1]s.log && test ! -e %[1]s.exited", job)
	if readyText == "" {
		return "sleep 2; " + check // The commands print no sign of life, so give them time to fail.
	}
	return check + fmt.Sprintf(" && grep -qFf %[1]s.ready %[1]s.log", job)
}

// expectFailure returns nil if the block's last line failed, and no line before it.
func expectFailure(b *markdown.Block, result error) error {
	lines := strings.Split(strings.TrimSpace(b.Text), "\n")
	switch {
	case b.Output == nil:
		return errors.New("a block that fails must show its error in a text block")
	case result != nil && strings.HasSuffix(result.Error(), ": "+lines[len(lines)-1]+"]"):
		return nil
	}
	return cmp.Or(result, errors.New("the last command succeeded, but the block is marked as failing"))
}

// matchOutput checks that the output contains the lines that the page shows, in order.
// The amount of white space does not matter, and … is a wildcard.
func matchOutput(output, shown string) error {
	lines := strings.Split(output, "\n")
	for want := range strings.Lines(shown) {
		words := strings.Fields(regexp.QuoteMeta(want))
		if len(words) == 0 || strings.TrimSpace(want) == "…" {
			continue
		}
		pattern := regexp.MustCompile(`^\s*` + strings.ReplaceAll(strings.Join(words, `\s+`), "…", ".*") + `\s*$`)
		i := slices.IndexFunc(lines, pattern.MatchString)
		if i < 0 {
			return fmt.Errorf("the page shows %q, which the output lacks at that position", strings.TrimSpace(want))
		}
		lines = lines[i+1:]
	}
	return nil
}

// matchExactOutput checks that the page shows the whole output. A line with only … matches any lines, and … in a line matches a value.
func matchExactOutput(output, shown string) error {
	pattern := regexp.MustCompile(`(?m)^…\n`).ReplaceAllString(regexp.QuoteMeta(shown), `(?s:.*)`)
	if !regexp.MustCompile(`^` + strings.ReplaceAll(pattern, "…", `\S.*`) + `$`).MatchString(strings.TrimSpace(output) + "\n") {
		return fmt.Errorf("the output is not exactly what the page shows:\n%s", shown)
	}
	return nil
}

func TestMatchExactOutput(t *testing.T) {
	const output = "warning\nkey  value\nend\n"
	for shown, matches := range map[string]bool{
		output:                  true,
		"…\nkey  …\nend\n":      true,
		"key  value\nend\n":     false,
		"warning\nend\n":        false,
		"…\nkey value\nend\n":   false,
		"warning\nkey  value\n": false,
	} {
		if err := matchExactOutput(output, shown); (err == nil) != matches {
			t.Errorf("%q: got %v, want a match: %v", shown, err, matches)
		}
	}
}

func TestMatchOutput(t *testing.T) {
	const output = "Key      Value\n---      -----\ntoken    hvs.abc\nttl      1h\n"
	for shown, matches := range map[string]bool{
		"Key Value\n…\ntoken hvs.…\n": true,
		"ttl 1h\n":                    true,
		"ttl 1\n":                     false,
		"token hvs.a.c\n":             false,
		"ttl 1h\nKey Value\n":         false,
	} {
		if err := matchOutput(output, shown); (err == nil) != matches {
			t.Errorf("%q: got %v, want a match: %v", shown, err, matches)
		}
	}
}
