//go:build integration

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
	"github.com/strongroom/strongroom/test/helpers/terminal"
)

const guidePath = "../../../docs/guides/production-guide.md"

// guide is a run of a page's commands.
type guide struct {
	path     string
	pods     *pods
	terminal *terminal.Terminal
	session  bool        // `kubectl exec … -- /bin/sh` is open
	fill     [][2]string // what the reader has to fill in
}

// newGuide opens a terminal in a folder that has the charts, like a checkout.
func newGuide(t *testing.T, p *pods, path string, fill [][2]string) *guide {
	g := &guide{path: path, pods: p, fill: fill}
	var enter []string
	if p.cluster != nil {
		enter = p.cluster.Enter() // where port 8200 is free
	}
	g.terminal = terminal.Open(t, t.TempDir(), enter, append([]string{"CHARTS=./dist/helm"}, p.access.Env...)...)
	write(t, filepath.Join(g.terminal.Dir, "dist", "index.yaml"), "")
	// The packaged charts differ only in their version, which build/package tests.
	for name, source := range map[string]string{"charts": "charts", "dist/helm": "charts", "examples": "examples"} {
		dir, err := filepath.Abs("../../../" + source)
		if err == nil {
			err = os.Symlink(dir, filepath.Join(g.terminal.Dir, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return g
}

// testGuide types the guide into a terminal, block by block, and checks what each prints.
func testGuide(t *testing.T, p *pods) {
	blocks := readGuide(t)
	g := newGuide(t, p, guidePath, [][2]string{
		{"<YOUR_ACCOUNT_ID>", "0123456789abcdef"},
		{"<name>", secretName},
		{"<namespace>", secretSpace},
		{"<role-name>", "longhorn-role"},
		{"<policy-name>", "longhorn-r2-policy"},
	})
	expected := expectations()
	for _, b := range blocks {
		var e expectation
		switch {
		case b.Lang == "yaml":
			if g.apply(t, b); t.Failed() {
				t.FailNow() // the rest builds on it
			}
			continue
		case !b.IsShell():
			continue
		case len(expected) > 0 && expected[0].section == b.Section && expected[0].first == b.FirstLine():
			e, expected = expected[0], expected[1:]
		default:
			t.Fatalf("%s:%d: the block %q of section %q is not what expectations() has next: say there what it prints", guidePath, b.Line, b.FirstLine(), b.Section)
		}
		if g.run(t, b, e); t.Failed() {
			t.FailNow()
		}
	}
	for _, e := range expected {
		t.Errorf("the guide has no block %q in section %q any more", e.first, e.section)
	}
}

func readGuide(t *testing.T) []*markdown.Block {
	t.Helper()
	text, err := os.ReadFile(guidePath)
	if err != nil {
		t.Fatal(err)
	}
	blocks, err := markdown.Parse(string(text))
	if err != nil {
		t.Fatalf("%s: %v", guidePath, err)
	}
	for _, b := range blocks {
		if !b.IsShell() && !slices.Contains([]string{"text", "yaml", "hcl"}, b.Lang) {
			t.Errorf("%s:%d: no rule for a block of language %q", guidePath, b.Line, b.Lang)
		}
	}
	return blocks
}

// run types a block, and wants it to print what it should. What only looks at
// the cluster is typed again for a while, as a reader would.
func (g *guide) run(t *testing.T, b *markdown.Block, e expectation) {
	t.Helper()
	where := fmt.Sprintf("%s:%d", g.path, b.Line)
	if g.session && (strings.Contains(b.Prose, "`exit`") || strings.HasPrefix(b.FirstLine(), "kubectl ") || strings.HasPrefix(b.FirstLine(), "helm ")) {
		g.does(t, "exit")
		g.session = false
	}
	if e.before != nil {
		e.before(t, g)
	}
	text := g.substitute(t, b)
	var output, wrong string
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	_ = poll.Wait(ctx, func(context.Context) (err error) { // wrong has the last failure
		output, err = g.types(t, text, e.meanwhile)
		if err != nil && !(e.sealed && strings.Contains(err.Error(), "[exit 2: ")) {
			wrong = err.Error()
		} else {
			wrong = differs(output, b, e)
		}
		if wrong == "" || !onlyLooks(b) {
			return nil
		}
		return errors.New(wrong)
	})
	if wrong != "" {
		t.Errorf("%s: %s\n--- typed\n%s--- printed\n%s", where, wrong, text, output)
		return
	}
	t.Logf("%s: %s", where, b.FirstLine())
	g.session = g.session || strings.Contains(b.Text, "-- /bin/sh\n")
	if e.after != nil {
		e.after(t, g, output)
	}
}

// onlyLooks tells whether a block may be typed twice.
func onlyLooks(b *markdown.Block) bool {
	for _, command := range markdown.Commands(b.Text) {
		if !strings.HasPrefix(command, "kubectl get ") && !strings.HasPrefix(command, "kubectl describe ") {
			return false
		}
	}
	return true
}

// differs says what is wrong with the output of a block.
func differs(output string, b *markdown.Block, e expectation) string {
	if len(e.prints) == 0 {
		return "expectations() says nothing of what this block prints"
	}
	for _, pattern := range e.prints {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(output) {
			return fmt.Sprintf("the output does not match %q", pattern)
		}
	}
	if b.Output == nil {
		return ""
	}
	lines := strings.Split(output, "\n")
	for shown := range strings.Lines(b.Output.Text) {
		if strings.TrimSpace(shown) == "" {
			continue
		}
		i := slices.IndexFunc(lines, likeness(shown).MatchString)
		if i < 0 {
			return fmt.Sprintf("the guide shows, in the block of line %d, what is not printed (or not there): %q", b.Output.Line, strings.TrimSpace(shown))
		}
		lines = lines[i+1:]
	}
	return ""
}

// likeness is a pattern for lines like the one the guide shows: the same words,
// but for keys, dates, ids, ages, versions, and addresses of pods.
func likeness(shown string) *regexp.Regexp {
	var words []string
	index := regexp.MustCompile(`^Raft \w+ Index `).MatchString(shown) // how many entries a cluster has had
	for _, word := range strings.Fields(shown) {
		pattern := regexp.QuoteMeta(word)
		if index && regexp.MustCompile(`^\d+$`).MatchString(word) {
			pattern = `\d+`
		}
		for _, v := range []struct{ is, means string }{
			{`….*`, `\S+`}, // a key, cut short
			{`hvs\.\w+`, `hvs\.\w+`},
			{`\d{4}-\d\d-\d\dT\S+`, `\S+`},
			{`[0-9a-f]{8}-[0-9a-f-]{27}`, `[0-9a-f-]{36}`},
			{`vault-cluster-[0-9a-f]{8}`, `vault-cluster-[0-9a-f]{8}`},
			{`\d+[smhd]`, `(\d+[smhd])+`},
			{`\d+\.\d+\.\d+`, `\d+\.\d+\.\d+\S*`},
			{`http://10\.\S+`, `http://\d+\.\d+\.\d+\.\d+:8200`},
			{`vault-secrets-operator-[0-9a-f]+-\w{5}`, `vault-secrets-operator-[0-9a-z]+-\w{5}`},
		} {
			if regexp.MustCompile(`^\S*?` + v.is + `$`).MatchString(word) {
				pattern = v.means
				break
			}
		}
		words = append(words, pattern)
	}
	return regexp.MustCompile(`^\s*` + strings.Join(words, `\s+`) + `\s*$`)
}

// apply saves a manifest under the name the guide gives it, for the block that
// applies it, and sees that the API server takes it to the letter.
func (g *guide) apply(t *testing.T, b *markdown.Block) {
	t.Helper()
	name := "manifest.yaml"
	dry := "--dry-run=none"
	if m := regexp.MustCompile("`([\\w./-]+\\.yaml)`").FindStringSubmatch(b.Prose); m != nil {
		name, dry = m[1], "--dry-run=server"
	}
	path := filepath.Join(g.terminal.Dir, name)
	write(t, path, b.Text)
	if out := g.pods.kubectl(t, "apply", "--validate=strict", dry, "-f", path); !strings.Contains(out, "created") {
		t.Errorf("%s:%d: kubectl apply prints %q", guidePath, b.Line, out)
	}
}

// substitute fills in what the reader would, and changes nothing else of a block.
func (g *guide) substitute(t *testing.T, b *markdown.Block) string {
	t.Helper()
	text := b.Text
	for _, pair := range g.fill {
		text = strings.ReplaceAll(text, pair[0], pair[1])
	}
	if left := regexp.MustCompile(`<[A-Za-z][A-Za-z0-9_-]*>`).FindString(text); left != "" {
		t.Fatalf("%s:%d: nothing to fill in for %s", g.path, b.Line, left)
	}
	return text
}

// types enters text, and interrupts it after meanwhile, if there is one: it would not end by itself.
func (g *guide) types(t *testing.T, text string, meanwhile func(t *testing.T, g *guide)) (output string, err error) {
	if meanwhile == nil {
		return g.terminal.Type(t.Context(), text)
	}
	return g.terminal.RunUntil(t.Context(), strings.TrimSpace(text), regexp.MustCompile(`(?m)^Forwarding from \S+ -> \d+$`), func() { meanwhile(t, g) })
}

// does enters text that is not the guide's.
func (g *guide) does(t *testing.T, text string) {
	t.Helper()
	if out, err := g.terminal.Type(t.Context(), text); err != nil {
		t.Fatalf("%s: %v\n%s", text, err, out)
	}
}

// keepKeys notes what `vault operator init` shows.
func keepKeys(t *testing.T, g *guide, output string) {
	for i, m := range regexp.MustCompile(`(?m)^Unseal Key \d: (\S+)$`).FindAllStringSubmatch(output, -1) {
		g.pods.shares = append(g.pods.shares, m[1])
		g.fill = append(g.fill, [2]string{fmt.Sprintf("<UNSEAL_KEY_%d>", i+1), m[1]})
	}
	g.pods.root = regexp.MustCompile(`(?m)^Initial Root Token: (\S+)$`).FindStringSubmatch(output)[1]
	for _, name := range []string{"<YOUR_INITIAL_ROOT_TOKEN>", "<YOUR_ROOT_TOKEN>", "<TOKEN>"} {
		g.fill = append(g.fill, [2]string{name, g.pods.root})
	}
}

// TestGuideIsWhole holds the guide to the lists of testdata: it has every command
// of the walkthrough, in its order, and every manifest. So running the guide runs
// the walkthrough.
func TestGuideIsWhole(t *testing.T) {
	var typed, manifests []string
	for _, b := range readGuide(t) {
		if b.IsShell() {
			typed = append(typed, markdown.Commands(b.Text)...)
		}
		if b.Lang == "yaml" {
			manifests = append(manifests, b.Text)
		}
	}
	for _, command := range markdown.Commands(readFile(t, "testdata/commands.sh")) {
		i := slices.Index(typed, command)
		if i < 0 {
			t.Errorf("the guide lacks, or has elsewhere: %s", command)
			continue
		}
		typed = typed[i+1:]
	}
	for manifest := range strings.SplitSeq(readFile(t, "testdata/manifests.yaml"), "---\n") {
		if !slices.Contains(manifests, manifest) {
			t.Errorf("the guide lacks the manifest\n%s", manifest)
		}
	}
	shown, err := filepath.Glob("../../demo/k3s-vault/*.yaml")
	if err != nil || len(shown) != 3 {
		t.Fatalf("the demo's manifests: %v, %v", shown, err)
	}
	for _, path := range shown {
		if !slices.Contains(manifests, readFile(t, path)) {
			t.Errorf("%s is not the guide's", path)
		}
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// backupGuide opens a terminal for a page's commands, with s3 in place of R2.
func backupGuide(t *testing.T, p *pods, s3 s3test.Access, path string) *guide {
	g := newGuide(t, p, path, [][2]string{
		{"https://<YOUR_ACCOUNT_ID>.r2.cloudflarestorage.com", bucketEndpoint},
		{"vault operator setup", "vault operator setup -confirm-offsite"}, // bucketEndpoint is a Service that leads outside
		{"aws_s3_bucket=backups", "aws_s3_bucket=" + s3.Bucket},
		{"s3://backups/", "s3://" + s3.Bucket + "/"},
		{"<ACCESS_KEY_ID>", s3.AccessKeyID},
		{"<SECRET_ACCESS_KEY>", s3.SecretAccessKey},
		{"<YOUR_ROOT_TOKEN>", p.root},
	})
	for i, share := range p.shares {
		g.fill = append(g.fill, [2]string{fmt.Sprintf("<UNSEAL_KEY_%d>", i+1), share})
	}
	return g
}

func shellBlocks(t *testing.T, page, section string) []*markdown.Block {
	t.Helper()
	blocks, err := markdown.Parse(readFile(t, page))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(blocks, func(b *markdown.Block) bool { return b.Section != section || !b.IsShell() })
}

// follow types the shell blocks of one section, each with its expectation.
func (g *guide) follow(t *testing.T, section string, expected []expectation) {
	t.Helper()
	blocks := shellBlocks(t, g.path, section)
	if len(blocks) != len(expected) {
		t.Fatalf("%s: the section %q has %d shell blocks, and the test expects %d", g.path, section, len(blocks), len(expected))
	}
	for i, b := range blocks {
		if g.run(t, b, expected[i]); t.Failed() {
			t.FailNow()
		}
	}
}

// applyGuideManifests applies the production guide's manifests, as Argo CD would from Git.
func applyGuideManifests(t *testing.T, p *pods) {
	t.Helper()
	for _, b := range readGuide(t) {
		if b.Lang == "yaml" && strings.Contains(b.Text, "namespace: "+secretSpace) {
			p.pipe(t, b.Text, "apply", "-f", "-")
		}
	}
}

// write writes a file and the folders it is in.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
