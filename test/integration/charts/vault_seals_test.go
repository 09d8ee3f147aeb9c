//go:build charts

package charts

import "testing"

func TestVaultSeals(t *testing.T) {
	const (
		set    = "server-statefulset.yaml"
		static = `{type: static, config: {current_key_id: 20261227}, secretName: unseal, secretKeys: [current_key]}`
		tpm    = `seals: [{type: tpm}, {type: shamir}]`
	)
	server := func(values string) string { return "{server: {standalone: {config: 'ui = true'}, " + values + "}}" }
	refused := func(values, says string) behaviour {
		return behaviour{name: says, values: "{server: {" + values + "}}", file: set, fails: says}
	}
	volume := ".spec.template.spec.volumes[?(@.name=='seal-0')].secret"
	testBehaviours(t, vault, []behaviour{
		{name: "one seal", values: server("seals: [" + static + "]"), file: configFile, want: map[string]string{
			hcl: "ui = true\n\nseal \"static\" {\n  current_key = \"file:///vault/seals/static/current_key\"\n  current_key_id = \"20261227\"\n}\ndisable_mlock = true",
		}},
		{name: "several", values: server(`seals: [{type: gcpckms, name: eu, config: {project: "a\"\n<b>"}, secretName: s, secretKeys: [credentials]}, {type: shamir, disabled: true}]`), file: configFile, want: map[string]string{
			hcl: "ui = true\n\nenable_multiseal = true\n\nseal \"gcpckms\" {\n  credentials = \"/vault/seals/eu/credentials\"\n  name = \"eu\"\n  priority = \"1\"\n  project = \"a\\\"\\n<b>\"\n}\n\n" +
				"seal \"shamir\" {\n  disabled = \"true\"\n  name = \"shamir\"\n  priority = \"2\"\n}\ndisable_mlock = true",
		}},
		{name: "a token that is named by its path", values: server("seals: [{type: awskms, secretName: s, secretKeys: [web_identity_token_file]}]"), file: configFile, want: map[string]string{
			hcl: "ui = true\n\nseal \"awskms\" {\n  web_identity_token_file = \"/vault/seals/awskms/web_identity_token_file\"\n}\ndisable_mlock = true",
		}},
		{name: "the only seal's Secret", values: server("seals: [" + static + "]"), file: set, want: map[string]string{
			volume + ".secretName": "unseal", volume + ".optional": "false", container + ".volumeMounts[?(@.name=='seal-0')].mountPath": "/vault/seals/static",
		}},
		{name: "a Secret that may be missing", values: server("seals: [" + static + ", {type: shamir}]"), file: set, want: map[string]string{volume + ".optional": "true"}},
		{name: "a device plugin", values: server(tpm + ", tpm: {resource: squat.ai/tpm, group: 113}, resources: {limits: {memory: 1Gi}}"), file: set, want: map[string]string{
			container + `.resources.limits.squat\.ai/tpm`: "1", container + ".resources.limits.memory": "1Gi", container + ".securityContext.privileged": "",
			".spec.template.spec.securityContext.supplementalGroups[0]": "113",
		}},
		{name: "a privileged container", values: server(tpm + ", tpm: {privileged: true}"), file: set, want: map[string]string{
			container + ".securityContext.privileged": "true", ".spec.template.spec.securityContext.runAsNonRoot": "true",
		}},
		{name: "a test pod without privileges", values: server(tpm + ", tpm: {privileged: true}"), file: "tests/server-test.yaml", want: map[string]string{
			".spec.containers[0].securityContext.allowPrivilegeEscalation": "false",
		}},
		refused(tpm, "a pod cannot open /dev/tpmrm0"),
		refused("seals: [{type: tpm}], tpm: {privileged: true}", "needs a second seal"),
		refused("seals: [{type: awskms}, {type: awskms}]", "two seals named awskms"),
		refused("seals: [{type: pkcs11, config: {pin: 1234}}]", "pin of pkcs11 would be stored in a ConfigMap"),
		refused("seals: [{type: azurekeyvault, config: {cert_password: p}}]", "cert_password of azurekeyvault would be stored in a ConfigMap"),
		refused(`seals: [{type: gcpckms, config: {credentials: '{"private_key": "k"}'}}]`, "credentials of gcpckms would be stored in a ConfigMap"),
		refused("seals: [{type: transit, secretName: s}]", "needs both secretName and secretKeys"),
		refused("seals: [{type: awskms}, {type: shamir}], initialize: 'initialize \"a\" {}'", "does not hand out key shares"),
		refused("seals: [{type: shamir}], standalone: {config: 'seal \"transit\" {}'}", "Move all seals to server.seals"),
		refused("seals: [{type: shamir}], standalone: {config: '{}'}", "server.seals with a configuration in JSON"),
		refused("tpm: {group: 113}, statefulSet: {securityContext: {pod: {runAsUser: 5}}}", "Set supplementalGroups"),
	})
}
