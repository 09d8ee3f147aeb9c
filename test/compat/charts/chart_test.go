package charts

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// versionMask replaces a chart's own version in its facts.
const versionMask = "CHART_VERSION"

// checksum matches the hash of a configuration, which any addition changes.
var checksum = regexp.MustCompile(`\b[0-9a-f]{64}\b`)

type chart struct{ name, dir string }

// currentChart returns a copy of today's chart. Reading its files also tells Go's test cache about them.
func currentChart(t *testing.T, name string) chart {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("../../../charts", name))); err != nil {
		t.Fatal(err)
	}
	return chart{name, dir}
}

// facts describes what c renders. Without values, it also describes the defaults.
func (c chart) facts(t *testing.T, values map[string]any) facts {
	found := facts{inputFact(values): true}
	if len(values) == 0 {
		c.addDefaults(t, found)
	}

	for document := range strings.SplitSeq(c.render(t, values), "\n---\n") {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("%v in:\n%s", err, document)
		}
		if object != nil {
			found.addObject(object)
		}
	}

	var metadata map[string]any
	readYAML(t, filepath.Join(c.dir, "Chart.yaml"), &metadata)
	versions := strings.NewReplacer(metadata["appVersion"].(string), versionMask, metadata["version"].(string), versionMask)

	masked := facts{}
	for fact := range found {
		masked[checksum.ReplaceAllString(versions.Replace(fact), "CHECKSUM")] = true
	}
	return masked
}

func (c chart) addDefaults(t *testing.T, found facts) {
	var values, fallbacks map[string]any
	readYAML(t, filepath.Join(c.dir, "values.yaml"), &values)
	readYAML(t, filepath.Join(c.dir, "files", "defaults.yaml"), &fallbacks)
	found.addDefaults(defaultPrefix, values, fallbacks)
}

// render runs helm template, apart from the user's configuration and cluster.
func (c chart) render(t *testing.T, values map[string]any, flags ...string) string {
	bin, err := kubetest.InstallHelm(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}

	args := []string{"template", c.name, c.dir, "--namespace", c.name, "--kube-version=1.31.0", "--include-crds", "--values=-"}
	cmd := exec.CommandContext(t.Context(), filepath.Join(bin, "helm"), append(args, flags...)...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "GOGC=800", "GOMAXPROCS=1"}
	cmd.Stdin = strings.NewReader(toJSON(values))
	var stderr strings.Builder
	cmd.Stderr = &stderr

	manifests, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s with the values %s: %v\n%s", cmd, toJSON(values), err, &stderr)
	}
	return string(manifests)
}

func readYAML(t *testing.T, file string, into any) {
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(data, into); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
}

// toJSON encodes a value that was decoded from YAML, which cannot fail.
func toJSON(value any) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err)
	}
	return strings.TrimSpace(out.String())
}
