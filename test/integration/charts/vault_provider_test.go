//go:build charts

package charts

import (
	"encoding/json"
	"strings"

	"github.com/hashicorp/go-hclog"
	"sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/csi/provider"
	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/internal/kube"
)

// testProviderEvent mounts a volume for the pod plain, with the rights that the chart gives to the CSI provider.
func testProviderEvent(c control, s secretServer) {
	rendered, err := vault.template(c.T, "--set", "csi.enabled=true")
	if err != nil {
		c.Fatal(err)
	}
	for _, o := range objects(c.T, rendered) {
		if strings.HasPrefix(o.template, "csi-") && o.GetKind() != "DaemonSet" {
			c.give("apply", o)
		}
	}
	client, err := kube.Kubeconfig(c.account("vault-csi-provider"))
	if err != nil {
		c.Fatal(err)
	}
	logger := hclog.New(&hclog.LoggerOptions{Output: c.Output()})
	p := provider.New(provider.Options{
		Defaults: volume.Spec{Server: config.Server{Address: s.root.Address()}, Mount: "auth/kubernetes"},
		Kube:     client, Logger: logger, Versioner: &provider.Versioner{Logger: logger},
	})
	attributes, err := json.Marshal(map[string]string{
		"csi.storage.k8s.io/pod.name": "plain", "csi.storage.k8s.io/pod.namespace": "default", "csi.storage.k8s.io/serviceAccount.name": "default",
		"csi.storage.k8s.io/pod.uid": c.must("", "get", "pod", "plain", "-o=jsonpath={.metadata.uid}"), "secretProviderClass": "app", "roleName": "app",
		"objects": `[{objectName: password, secretPath: secret/data/app, secretKey: password, objectVersion: "1"}]`,
	})
	if err != nil {
		c.Fatal(err)
	}
	if _, err := p.Mount(c.Context(), &v1alpha1.MountRequest{Attributes: string(attributes), TargetPath: c.TempDir()}); err != nil {
		c.Fatal(err)
	}
	if got := c.must("", "describe", "pod", "plain"); !strings.Contains(got, "IgnoredParameters") || !strings.Contains(got, "add ?version=1 to secretPath") {
		c.Errorf("the pod has no event about objectVersion:\n%s", got)
	}
}
