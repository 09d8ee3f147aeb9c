//go:build charts

package charts

import (
	"strings"
	"testing"
)

const digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// imageFields say where each image value is rendered.
var imageFields = map[string]struct{ file, kind, path string }{
	"server.image":             {"server-statefulset.yaml", "StatefulSet", container + ".image"},
	"injector.image":           {"injector-deployment.yaml", "Deployment", container + ".image"},
	"injector.agentImage":      {"injector-deployment.yaml", "Deployment", env("AGENT_INJECT_VAULT_IMAGE")},
	"csi.image":                {"csi-driver.yaml", "DaemonSet", container + ".image"},
	"controller.manager.image": {"deployment.yaml", "Deployment", container + ".image"},
}

// TestImages gives each image value of both charts the same images.
func TestImages(t *testing.T) {
	t.Parallel()
	// The values of a group share a render. server.image has its own, because the others inherit from it.
	for _, group := range []struct {
		chart          chart
		ours, switches string
		values         []string
	}{
		{vault, "strongroom", "", []string{"server.image"}},
		{vault, "strongroom", "injector.enabled=true,csi.driver.enabled=true", []string{"injector.image", "injector.agentImage", "csi.image"}},
		{operatorChart, "strongroom-operator", "crds.install=false", []string{"controller.manager.image"}},
	} {
		ours := group.ours
		// want is the rendered image, or "refused". warns is whether the chart cannot tell.
		for _, image := range []struct {
			repository, tag, want string
			warns                 bool
		}{
			{repository: "hashicorp/vault", want: "refused"},
			{repository: "hashicorp/vault-secrets-operator", tag: "latest", want: "refused"},
			{repository: "hashicorp/vault@sha256", tag: digest[7:], want: "refused"},
			{repository: "mirror.example:5000/hashicorp/vault", tag: digest, want: "refused"},
			{repository: "mirror.example/mirrored-hashicorp-vault", tag: "latest", want: "refused"},
			{repository: "registry.connect.redhat.com/hashicorp/vault", tag: "1.20.4-ubi", want: "refused"},
			{repository: "mirror.example/vault", tag: "1.20.4@" + digest, want: "refused"},
			{repository: "mirror.example/secrets", tag: "1.20.4-ent", want: "refused"},
			{repository: "mirror.example/vault-enterprise", want: "refused"},
			{repository: "mirror.example/vault-k8s", want: "refused"},
			{repository: "mirror.example/vault-csi-provider", want: "refused"},
			{repository: "quay.io/openbao/openbao", tag: "2.4.1", want: "refused"},
			{repository: "vault", tag: "latest", want: "refused"},
			{tag: "1.20.4", want: "refused"},
			{tag: "2.0.4", want: "refused"},
			{tag: "0.1.1", want: ours + ":0.1.1"},
			{tag: "2026.10.1", want: ours + ":2026.10.1"},
			{tag: "latest", want: ours + ":latest", warns: true},
			{tag: digest, want: ours + "@" + digest},
			{repository: "registry.example/hashicorp/" + ours, tag: "0.1.0@" + digest, want: "registry.example/hashicorp/" + ours + ":0.1.0@" + digest},
			{repository: "vault", tag: "0.1.2345-dev.g1a2b3c4d", want: "vault:0.1.2345-dev.g1a2b3c4d"},
			{repository: "registry.example/vault", tag: "0.1.0", want: "registry.example/vault:0.1.0"},
			{repository: "registry.example/secrets", tag: "1.2.3", want: "registry.example/secrets:1.2.3"},
			{repository: "registry.example/vault", tag: "stable", want: "registry.example/vault:stable", warns: true},
			{repository: "registry.example/" + ours, tag: "1.20.4", want: "registry.example/" + ours + ":1.20.4", warns: true},
		} {
			t.Run(group.values[0]+"/"+image.repository+":"+image.tag, func(t *testing.T) {
				t.Parallel()
				args := []string{"--set", group.switches}
				for _, value := range group.values {
					for key, given := range map[string]string{"repository": image.repository, "tag": image.tag} {
						if given != "" {
							args = append(args, "--set", value+"."+key+"="+given)
						}
					}
				}

				rendered, err := group.chart.template(t, args...)
				if image.want == "refused" {
					for _, value := range group.values {
						if err == nil || !strings.Contains(helmMessage(err), value) {
							t.Errorf("want an error that names %s, got %v", value, err)
						}
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}

				all := objects(t, rendered)
				_, warnings := splitWarnings(t, rendered)
				for _, value := range group.values {
					at := imageFields[value]
					behaviour{file: at.file, kind: at.kind, want: map[string]string{at.path: image.want}}.check(t, all)
					if warned := strings.Contains(warnings, value); warned != image.warns {
						t.Errorf("want a warning about %s: %t, got %q", value, image.warns, warnings)
					}
				}
			})
		}
	}
}

func TestVaultImages(t *testing.T) {
	const server, injector, image = "server-statefulset.yaml", "injector-deployment.yaml", ".spec.template.spec.containers[0].image"
	const on, vaultServer = "injector.enabled=true", "server.image.repository=hashicorp/vault,server.image.tag=1.20.4"
	const external = "global.externalVaultAddr=https://vault.example"
	testBehaviours(t, vault, []behaviour{
		{
			name: "one message for all", set: []string{on, vaultServer, "injector.agentImage.tag=1.20.3"},
			fails: "injector.agentImage.tag is 1.20.3, which is not a version of Strongroom; server.image names hashicorp/vault:1.20.4, which is not Strongroom's image. " +
				"Remove the repository and the tag, or set them to your copy of strongroom:",
		},
		{name: "the check is off", set: []string{vaultServer, "global.skipImageCheck=true"}, file: server, want: map[string]string{image: "hashicorp/vault:1.20.4"}},
		{
			name: "parts that are off", set: []string{"injector.enabled=false,injector.image.repository=hashicorp/vault-k8s,csi.image.repository=hashicorp/vault-csi-provider"},
			file: server, want: map[string]string{image: "strongroom:*"},
		},
		{name: "no server", set: []string{external, vaultServer}, file: server, none: true},
		{name: "the injector inherits it", set: []string{external, vaultServer, on}, fails: "server.image names hashicorp/vault:1.20.4"},
		{name: "the provider", set: []string{"csi.enabled=true,csi.image.tag=1.7.0"}, fails: "csi.image.tag is 1.7.0"},
		{name: "an old injector", set: []string{on, "injector.image.tag=0.17.0"}, fails: "injector.image.tag is 0.17.0"},
		{
			name: "the agents' variable", set: []string{on, "injector.extraEnvironmentVars.AGENT_INJECT_VAULT_IMAGE=mirror:5000/vault:1.20.4"},
			fails: "AGENT_INJECT_VAULT_IMAGE names mirror:5000/vault:1.20.4",
		},
		{
			name: "a tag in the server's repository", set: []string{on, "server.image.repository=example.com/mine,injector.image.tag=next"},
			file: injector, want: map[string]string{image: "example.com/mine:next"},
		},
		{
			name: "the server's tag", set: []string{on, "server.image.repository=example.com/mine,server.image.tag=1.2.3,injector.image.tag=1.2.3"},
			file: injector, want: map[string]string{image: "example.com/mine:1.2.3"},
		},
	})
}
