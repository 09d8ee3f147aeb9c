//go:build integration

// Package charts tests the Helm charts of charts/ the way their users meet them, with the helm program: what values render to, what is refused and
// why, and whether a real API server, with Pod Security at its strictest, takes every object.
//
// A chart's value sets are folders of testdata, as testdata/vault/dev: values.yaml is what a user would write, and golden.yaml what comes of it.
// A new folder there is a new set, and is rendered, linted and applied (dry) without a line of Go. `go test -tags integration ./test/integration/charts -update` writes the golden files.
//
// Files with the build tag integration have the shared helpers and the tests that CI always runs: the refusals of dangerous values
// and upgrades, and the generated files. The other files have the tag charts, and make test-charts runs them.
package charts

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/jsonpath"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

var (
	update = flag.Bool("update", false, "write the golden files")
	helm   string // the binary's path; TestMain sets it
)

// TestMain installs Helm 3. HELM=FILE selects another binary.
func TestMain(m *testing.M) {
	flag.Parse()
	helm = os.Getenv("HELM")
	if helm == "" {
		bin, err := kubetest.InstallHelm(context.Background(), os.Stderr)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		helm = filepath.Join(bin, "helm")
	}

	os.Exit(m.Run())
}

// otherKind is what helm says when a map's place is taken by a string, or the other way round, which both charts invite to.
var otherKind = regexp.MustCompile(`(?s)coalesce\.go:\d+: warning: (?:cannot overwrite table with non table for \S+ \(map\[[^\n]*\]\)|destination for \S+ is a table\. Ignoring non-table value \(.*?\n?\))\n`)

// otherKind4 is the same warning from Helm 4.
var otherKind4 = regexp.MustCompile(`level=INFO msg="warning: (?:cannot overwrite table with non table for|destination for \S+ is a table\.) .*\n`)

// canceledWatch is what Helm 4 sometimes logs when it stops its own watch of a hook.
var canceledWatch = regexp.MustCompile(`(?m)^I\d{4} .*"Warning: watch ended with error".*: context canceled.*\n`)

// run runs helm apart from the user's configuration and cluster, and returns what it prints.
func run(t *testing.T, args ...string) (stdout string, err error) {
	t.Helper()
	return helmBinary(helm).run(t, args...)
}

func (h helmBinary) run(t *testing.T, args ...string) (stdout string, err error) {
	t.Helper()
	home := t.TempDir()
	cmd := exec.CommandContext(t.Context(), string(h), args...)
	cmd.Env = []string{"HOME=" + home, "PATH=" + os.Getenv("PATH"), "KUBECONFIG=" + filepath.Join(home, "none")}
	cmd.Env = append(cmd.Env, "GOGC=800", "GOMAXPROCS=1") // saves a fifth of the CPU time
	var out, problems bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &problems
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("helm %s: %w\n%s", strings.Join(args, " "), err, problems.String())
	}
	silent(t, problems.String(), args)
	return out.String(), nil
}

// silent fails the test for whatever helm says on standard error.
func silent(t *testing.T, said string, args []string) {
	t.Helper()
	said = canceledWatch.ReplaceAllString(said, "")
	if said = otherKind.ReplaceAllString(otherKind4.ReplaceAllString(said, ""), ""); said != "" {
		t.Errorf("helm %s says: %s", strings.Join(args, " "), said)
	}
}

// kubeVersion is the Kubernetes that charts are rendered for, lest it be whichever helm was built with.
const kubeVersion = "--kube-version=1.31.0"

// chart is one of the charts, by the name of its folder; the release and the namespace are called like it, as in the guide.
type chart string

func (c chart) dir() string { return filepath.Join("../../../charts", string(c)) }

// sets are the chart's value sets: the folders of testdata/CHART.
func (c chart) sets(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", string(c), "*", "values.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("chart %s has no value sets in testdata (%v)", c, err)
	}
	var sets []string
	for _, file := range files {
		sets = append(sets, filepath.Base(filepath.Dir(file)))
	}
	return sets
}

func (c chart) path(set, file string) string { return filepath.Join("testdata", string(c), set, file) }

// renders caches the results of [chart.template], because many tests look at different parts of the same manifests.
var renders sync.Map

// template renders the chart; args are further arguments of helm template, as "--set", "a=b"; of one that is given twice the last counts.
func (c chart) template(t *testing.T, args ...string) (string, error) {
	t.Helper()
	key := []string{string(c)}
	for i, arg := range args {
		if i > 0 && args[i-1] == "--values" {
			arg = read(t, arg) // each test has its own file
		}
		key = append(key, arg)
	}

	render, _ := renders.LoadOrStore(strings.Join(key, "\x00"), sync.OnceValues(func() (string, error) {
		return c.templateUncached(t, args...)
	}))
	return render.(func() (string, error))()
}

func (c chart) templateUncached(t *testing.T, args ...string) (string, error) {
	t.Helper()
	return run(t, append([]string{"template"}, c.arguments(args)...)...)
}

// arguments are those of helm template.
func (c chart) arguments(more []string) []string {
	return append([]string{string(c), c.dir(), "--namespace", string(c), kubeVersion}, more...)
}

// object is a rendered object and the template that it came from, as "server-service.yaml".
type object struct {
	unstructured.Unstructured
	template string
}

// objects takes helm template's output apart.
func objects(t *testing.T, rendered string) []object {
	t.Helper()
	var all []object
	for doc := range strings.SplitSeq("\n"+rendered, "\n---") {
		o := object{}
		if err := yaml.Unmarshal([]byte(doc), &o.Object); err != nil {
			t.Fatalf("what was rendered is not YAML: %v\n%s", err, doc)
		}
		if len(o.Object) == 0 {
			continue
		}
		if _, source, ok := strings.Cut(doc, "# Source: "); ok {
			source, _, _ = strings.Cut(source, "\n")
			_, o.template, _ = strings.Cut(source, "/templates/")
		}
		all = append(all, o)
	}
	return all
}

// field is what a JSONPath finds in an object, printed as kubectl -o jsonpath prints it; "" when there is nothing.
func field(t *testing.T, o object, path string) string {
	t.Helper()
	p := jsonpath.New("field").AllowMissingKeys(true)
	p.EnableJSONOutput(false)
	if err := p.Parse("{" + path + "}"); err != nil {
		t.Fatalf("the test's path %s: %v", path, err)
	}
	var out bytes.Buffer
	if err := p.Execute(&out, o.Object); err != nil && !strings.Contains(err.Error(), "array index out of bounds") {
		t.Fatalf("%s of %s %s: %v", path, o.GetKind(), o.GetName(), err)
	}
	return out.String()
}

// A behaviour is a line of a table: what comes of some values.
type behaviour struct {
	name   string
	set    []string          // of --set
	args   []string          // more of helm's
	values string            // of --values, YAML
	file   string            // the template that is looked at, as "server-service.yaml"
	kind   string            // if set, only the template's objects of this kind count
	named  string            // if set, only those of this name
	want   map[string]string // what JSONPaths find in its first object: exactly this; with * at an end, anything there; "" is nothing
	none   bool              // nothing is rendered of that template
	fails  string            // helm refuses, and its words contain this
}

func testBehaviours(t *testing.T, c chart, table []behaviour) {
	t.Parallel()
	for _, b := range table {
		t.Run(b.file+"/"+b.name, func(t *testing.T) {
			t.Parallel()
			var args []string
			if c == operatorChart && b.file != "crds.yaml" { // the definitions take two thirds of the time, and no other template needs them
				args = append(args, "--set", "crds.install=false")
			}
			for _, s := range b.set {
				args = append(args, "--set", s)
			}
			if b.values != "" {
				args = append(args, valuesFlags(t, b.values)...)
			}
			rendered, err := c.template(t, append(args, b.args...)...)
			if b.fails != "" {
				if err == nil || !strings.Contains(err.Error(), b.fails) {
					t.Fatalf("helm should have refused, saying %q; it says: %v", b.fails, err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			b.check(t, objects(t, rendered))
		})
	}
}

func (b behaviour) check(t *testing.T, all []object) {
	t.Helper()
	for _, o := range all {
		if o.template != b.file || b.kind != "" && o.GetKind() != b.kind || b.named != "" && o.GetName() != b.named {
			continue
		}
		if b.none {
			t.Fatalf("%s renders %s %s, and should render nothing", b.file, o.GetKind(), o.GetName())
		}
		for path, want := range b.want {
			if got := field(t, o, path); !matches(got, want) {
				t.Errorf("%s is %q, want %q", path, got, want)
			}
		}
		return
	}
	if !b.none {
		t.Fatalf("%s renders nothing", b.file)
	}
}

// matches is whether got is want, in which a star at an end stands for anything.
func matches(got, want string) bool {
	middle, tail := strings.CutSuffix(want, "*")
	middle, head := strings.CutPrefix(middle, "*")
	switch {
	case head && tail:
		return strings.Contains(got, middle)
	case tail:
		return strings.HasPrefix(got, middle)
	case head:
		return strings.HasSuffix(got, middle)
	}
	return got == want
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// helmMessage is a rendering error without its command line, which contains the values.
func helmMessage(err error) string {
	_, message, _ := strings.Cut(err.Error(), "execution error")
	return message
}
