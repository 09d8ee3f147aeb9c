//go:build charts

package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/build/chart"
	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// helm renders a chart, apart from the user's configuration.
func helm(t *testing.T, chart, name string, args ...string) string {
	t.Helper()
	programs, err := kubetest.InstallHelm(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(programs, "helm"), append([]string{"template", name, chart, "--namespace", name, "--include-crds"}, args...)...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("helm template %s: %v", chart, err)
	}
	return string(out)
}

// testCharts checks that each packaged chart renders like its directory, and that the manifest for K3s embeds it.
func testCharts(t *testing.T, dist string) {
	checkedIn := string(regexp.MustCompile(`(?m)^appVersion: (.*)$`).FindSubmatch(readFile(t, "../../charts/vault/Chart.yaml"))[1])
	for _, name := range chartNames() {
		packed := filepath.Join(dist, name+"-"+version+".tgz")
		got := helm(t, packed, name)
		want := strings.NewReplacer(checkedIn, version, name+"-"+strings.TrimSuffix(checkedIn, "-dev"), name+"-"+version).Replace(helm(t, "../../charts/"+name, name))
		if got != want || !strings.Contains(got, "strongroom") || strings.Contains(got, checkedIn) {
			t.Errorf("%s renders\n%s\nand its directory\n%s", packed, got, want)
		}
		if !bytes.Equal(readHelmChart(t, dist, name).Spec.ChartContent, readFile(t, packed)) {
			t.Errorf("the chart in the manifest is not %s", packed)
		}
	}
}

func chartNames() []string { return []string{"vault", "vault-secrets-operator"} }

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// devVersion is the longest form that build/version prints.
const devVersion = "0.1.2345-dev.g1a2b3c4d.dirty5e6f7a"

// packageCharts writes the charts as make package does by default, and returns the directory.
func packageCharts(t *testing.T) string {
	t.Helper()
	o := options{version: devVersion, out: t.TempDir()}
	src, err := program.Find(t.Context(), o.version)
	if err == nil {
		err = o.writeCharts(src)
	}
	if err != nil {
		t.Fatal(err)
	}
	return o.out
}

func TestChartVersion(t *testing.T) {
	for version, want := range map[string]string{"1.2.3-dev": "1.2.3+dev", "1.2.3-dev.g1a": "1.2.3+dev.g1a", "1.2.3": "1.2.3", "1.2.3-rc.1": "1.2.3-rc.1", "1.2.3-rc-dev": "1.2.3-rc-dev"} {
		if got := chart.Version(version); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
}

// The index has the right digests, and two runs write the same bytes.
func TestRepositoryIndex(t *testing.T) {
	dist := packageCharts(t)
	text := readFile(t, filepath.Join(dist, "index.yaml"))
	if again := readFile(t, filepath.Join(packageCharts(t), "index.yaml")); !bytes.Equal(text, again) {
		t.Errorf("the index was\n%s\nand is\n%s", text, again)
	}
	var index repositoryIndex
	if err := yaml.UnmarshalStrict(text, &index); err != nil {
		t.Fatal(err)
	}
	for _, name := range chartNames() {
		digest := fmt.Sprintf("%x", sha256.Sum256(readFile(t, filepath.Join(dist, name+"-"+devVersion+".tgz"))))
		if entries := index.Entries[name]; len(entries) != 1 || entries[0]["digest"] != digest {
			t.Errorf("%s has the entries %v, want one with the digest %s", name, entries, digest)
		}
	}
}

// TestInstallCharts installs the packaged charts on a real API server, from the repository and as K3s does.
func TestInstallCharts(t *testing.T) {
	dist, cp := packageCharts(t), kubetest.New(t)
	helmDir, err := kubetest.InstallHelm(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	t.Run("repository with Helm 3", func(t *testing.T) { testRepository(t, newTerminal(t, cp, helmDir), dist) })
	t.Run("repository with Helm 4", func(t *testing.T) {
		testRepository(t, newTerminal(t, cp, filepath.Dir(conda.Helm4(t))), dist)
	})
	t.Run("K3s", func(t *testing.T) { testK3s(t, newTerminal(t, cp, helmDir), dist) })
}

// testRepository runs the commands of the README that install from the chart repository, with only the URL changed.
func testRepository(t *testing.T, term terminal, dist string) {
	server := httptest.NewServer(http.StripPrefix("/some/path", http.FileServer(http.Dir(dist))))
	defer server.Close()
	var script strings.Builder
	for line := range strings.Lines(strings.ReplaceAll(codeBlock(t, "../../charts/README.md", "helm repo add"), "\\\n", "")) {
		if strings.HasPrefix(line, "helm ") {
			script.WriteString(strings.ReplaceAll(line, "http://127.0.0.1:8879", server.URL+"/some/path"))
		}
	}
	if !strings.Contains(script.String(), server.URL) {
		t.Fatalf("the README has another URL:\n%s", &script)
	}
	term.run(t, script.String())
	// Argo CD pulls an exact version.
	term.run(t, "helm pull vault --version "+chart.Version(devVersion)+" --repo "+server.URL+"/some/path; tar -tf vault-*.tgz vault/Chart.yaml")
	term.run(t, "tar -xf vault-*.tgz; diff -r vault "+filepath.Join(dist, "helm", "vault"))
	images := term.run(t, `kubectl get statefulset,deployment -A -o jsonpath='{range .items[*]}{.spec.replicas} {..image}, {end}'`)
	if want := "3 strongroom:" + devVersion + ", 1 strongroom-operator:" + devVersion + ", "; images != want {
		t.Errorf("replicas and images are %q, want %q", images, want)
	}
	term.run(t, `helm uninstall -n vault vault; helm uninstall -n vault-secrets-operator vault-secrets-operator; kubectl delete crd --all`)
}

// codeBlock returns the first code block of a page that contains text.
func codeBlock(t *testing.T, page, text string) string {
	t.Helper()
	for _, match := range regexp.MustCompile("(?ms)^```\\w*\n(.*?)^```").FindAllStringSubmatch(string(readFile(t, page)), -1) {
		if strings.Contains(match[1], text) {
			return match[1]
		}
	}
	t.Fatalf("%s has no code block with %q", page, text)
	return ""
}

// terminal runs shell commands with helm and kubectl, in an empty home directory.
type terminal struct {
	dir string
	env []string
}

func newTerminal(t *testing.T, cp *kubetest.ControlPlane, helmDir string) terminal {
	dir := t.TempDir()
	return terminal{dir, append(cp.KubectlEnv(), "HOME="+dir, "KUBECONFIG="+cp.Kubeconfig, "PATH="+helmDir+":"+cp.BinDir+":"+os.Getenv("PATH"))}
}

// run returns the script's standard output, and fails the test at the first command that fails.
func (term terminal) run(t *testing.T, script string) string {
	t.Helper()
	var stderr bytes.Buffer
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.WaitDelay = time.Second
	cmd.Dir, cmd.Env, cmd.Stderr = term.dir, term.env, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s\n%v\n%s%s", script, err, out, &stderr)
	}
	return string(out)
}
