//go:build charts

package charts

import (
	"os"
	"strings"
	"testing"
)

// TestPluginsGuide renders the values in docs/guides/plugins.md.
func TestPluginsGuide(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/plugins.md")
	if err != nil {
		t.Fatal(err)
	}
	_, values, _ := strings.Cut(string(page), "```yaml\n")
	values, _, _ = strings.Cut(values, "```")
	withoutHA, _, _ := strings.Cut(values, "  ha:\n")
	const (
		setting = `plugin_directory = "/vault/plugins"`
		pod     = ".spec.template.spec"
		copier  = pod + ".initContainers[0]"
		plugins = ".volumeMounts[?(@.mountPath=='/vault/plugins')]"
		sockets = ".volumeMounts[?(@.mountPath=='/tmp')]"
	)
	mounts := map[string]string{
		pod + ".volumes[?(@.name=='plugins')].emptyDir": "{}",
		pod + ".volumes[?(@.name=='tmp')].emptyDir":     "{}",

		copier + plugins + ".name":        "plugins",
		copier + plugins + ".readOnly":    "",
		container + plugins + ".name":     "plugins",
		container + plugins + ".readOnly": "true",
		container + sockets + ".name":     "tmp",
		container + sockets + ".readOnly": "",

		// The restricted Pod Security Standard requires these of init containers too.
		copier + ".securityContext.allowPrivilegeEscalation": "false",
		copier + ".securityContext.capabilities.drop[0]":     "ALL",
	}
	testBehaviours(t, vault, []behaviour{
		{name: "HA", values: values, file: "server-statefulset.yaml", want: mounts},
		{name: "standalone", values: withoutHA, file: "server-statefulset.yaml", want: mounts},
		{name: "the directory", values: values, file: configFile, want: map[string]string{hcl: setting + "*"}},
		{name: "the peers", values: values, file: configFile, want: map[string]string{hcl: "*vault-2.vault-internal:8200*"}},
	})
}
