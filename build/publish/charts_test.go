//go:build charts

package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/build/chart"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/registrytest"
)

const operatorChart = "vault-secrets-operator"

// expectImage checks that all containers and injected agents in the manifests have one image.
func expectImage(t *testing.T, manifests, want string) {
	t.Helper()
	var images []string
	for _, match := range regexp.MustCompile(`(?:\simage|VAULT_IMAGE"?\s+value): "?([^"\s]+)`).FindAllStringSubmatch(manifests, -1) {
		images = append(images, match[1])
	}

	if images = slices.Compact(images); !slices.Equal(images, []string{want}) {
		t.Errorf("the images are %s, want only %s", images, want)
	}
}

func TestChartsNamePushedImages(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	f.release(t, newer)
	f.release(t, older)

	for _, c := range []struct{ chart, image, value, components string }{
		{"vault", "strongroom", "server.image", "recommended=true,injector.enabled=true,csi.enabled=true,csi.driver.enabled=true"},
		{operatorChart, "strongroom-operator", "controller.manager.image", "recommended=true"},
	} {
		pushed := f.prefix + "/" + c.image
		for setting, want := range map[string]string{
			"pullPolicy=Always": pushed + ":" + newer,
			"repository=null":   pushed + ":" + newer,
			"tag=" + older:      pushed + ":" + older,
			"repository=docker.io/library/" + c.image: "docker.io/library/" + c.image + ":" + newer,
		} {
			expectImage(t, f.helm(t, "template", c.chart, f.chart(c.chart), "--set", c.components, "--set", c.value+"."+setting), want)
		}

		for _, setting := range []string{"tag=1.18.1", "repository=hashicorp/" + c.chart} {
			out, _ := f.tryHelm(t, "template", c.chart, f.chart(c.chart), "--set", c.value+"."+setting)
			expectText(t, out, "your copy of "+pushed)
		}
	}
}

func TestKitNeverSelectsAnOlderServer(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	kitChart := func(tag string) []string {
		out := f.helm(t, "template", "vault", f.chart("vault"), "--set", "recommended=true,server.image.repository=strongroom,server.image.tag="+tag)
		if strings.Contains(out, "dist/helm") || strings.Contains(out, "image.repository=") {
			t.Error("the kit needs a checkout or an imported image")
		}

		match := regexp.MustCompile(`helm install vault (\S+) --version '(\S+)' --plain-http`).FindStringSubmatch(out)
		if match == nil {
			t.Fatalf("the kit names no published chart:\n%s", out)
		}
		return []string{"show", "chart", match[1], "--version", match[2]}
	}

	const candidate = "0.2.0-rc.1"
	f.release(t, older)
	oldKit := kitChart(older)
	candidateKit := kitChart(candidate)
	f.helm(t, kitChart("sha256:"+strings.Repeat("a", 64))...)
	if out, err := f.tryHelm(t, kitChart(newer)...); err == nil {
		t.Errorf("the kit of %s selects:\n%s", newer, out)
	}

	f.release(t, newer)
	f.release(t, candidate)
	for _, binary := range []string{f.helmBinary, conda.Helm4(t)} {
		f.helmBinary = binary
		expectText(t, f.helm(t, "show", "chart", f.chart("vault")), "appVersion: "+newer)
		expectText(t, f.helm(t, oldKit...), "appVersion: "+newer)
		expectText(t, f.helm(t, candidateKit...), "appVersion: "+candidate)
	}
}

// Each upgrade must name an image that exists: one that was imported, or one that was pushed.
func TestUpgradesWithReusedValues(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	t.Setenv("KUBECONFIG", kubetest.New(t).Kubeconfig)
	upgrade := func(name string, flags ...string) string {
		return f.helm(t, append([]string{"upgrade", name, f.chart(name), "--no-hooks", "--debug"}, flags...)...)
	}
	for _, name := range []string{"vault", operatorChart} {
		f.helm(t, "install", name, "../../charts/"+name, "--no-hooks")
	}

	f.release(t, older)
	expectImage(t, upgrade(operatorChart, "--reuse-values"), f.prefix+"/strongroom-operator:"+older)
	expectText(t, upgrade("vault", "--reuse-values"), "select the image strongroom:")
	refusal, _ := f.tryHelm(t, "upgrade", "vault", f.chart("vault"), "--reuse-values", "--set", "server.image.tag="+older)
	expectText(t, refusal, "Set server.image.repository to "+f.prefix+"/strongroom")
	expectImage(t, upgrade("vault", "--reset-then-reuse-values"), f.prefix+"/strongroom:"+older)

	f.release(t, newer)
	expectImage(t, upgrade(operatorChart, "--reuse-values"), f.prefix+"/strongroom-operator:"+newer)
	out := upgrade("vault", "--reuse-values")
	expectImage(t, out, f.prefix+"/strongroom:"+older)
	expectText(t, out, "--reset-then-reuse-values")
	expectText(t, out, f.chart("vault")+" --version '"+chart.Version(newer)+"'")
}
