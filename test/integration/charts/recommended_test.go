//go:build integration

package charts

import "testing"

// The golden file has the plain result. These cases combine it with the user's values.
func TestVaultRecommended(t *testing.T) {
	on := []string{"recommended=true"}
	old := []string{"--kube-version=1.29.0"}
	refused := func(value, text string) behaviour {
		return behaviour{name: value, set: with(on, value), file: configFile, fails: text}
	}
	const auditVolume, kit = container + ".volumeMounts[?(@.mountPath=='/vault/audit')].name", `.data.recovery-kit\.yaml`
	testBehaviours(t, vault, []behaviour{
		statefulSet("a limit below the request", with(on, "server.resources.limits.memory=128Mi"), map[string]string{container + ".resources.requests": ""}),
		statefulSet("an audit volume", with(on, "server.auditStorage.enabled=true"), map[string]string{auditVolume: "audit"}),
		statefulSet("manual updates", with(on, "server.updateStrategyType=OnDelete"), map[string]string{".spec.updateStrategy.type": "OnDelete"}),
		{name: "the user's priority class", set: with(on, "server.priorityClassName=high"), file: "server-priorityclass.yaml", none: true},
		{name: "the kit repeats the user's values", file: configFile,
			set: with(on, "server.ha.replicas=1", "server.annotations.a=it's", "server.restore.at=2026-01-02T03:04:05Z", "server.affinity=null", "server.networkPolicy.ingress=null", "global.parent=x"),
			want: map[string]string{kit: `*recommended=true \
#     --set-json 'server.annotations={"a":"it'\''s"}' \
#     --set-json 'server.ha.replicas=1' \
#     --set server.affinity=null \
#     --set server.networkPolicy.ingress=null
*`}},
		{name: "the kit repeats a zero", set: with(on, "server.ha.disruptionBudget.maxUnavailable=0"), file: configFile,
			want: map[string]string{kit: "*'server.ha.disruptionBudget.maxUnavailable=0'*"}},
		{name: "another name", set: with(on, "fullnameOverride=safe"), file: configFile, want: map[string]string{kit: "*/safe-tls*"}},
		{name: "no policy before 1.30", set: on, args: old, file: "server-admission-policy.yaml", none: true},
		{name: "no patch before 1.30", set: on, args: old, file: "server-discovery-role.yaml",
			want: map[string]string{".rules[0].verbs": `["get","watch","list"]`}},
		{name: "any ready server before 1.30", set: on, args: old, file: "server-ha-active-service.yaml",
			want: map[string]string{".spec.selector.vault-active": "", ".spec.publishNotReadyAddresses": "false"}},
		refused("server.restore.secretName=other", "server.restore.secretName"),
		refused("server.restore.url=s3://other", "only a single snapshot"),
		refused("server.dev.enabled=true", "needs servers with data volumes"),
		refused("server.dataStorage.enabled=false", "needs servers with data volumes"),
		refused("server.seals[0].type=awskms", "needs {type: shamir}"),
		refused("server.initialize=x", "Remove server.initialize"),
		refused(`server.ha.raft.config=\{\}`, "in HCL"),
	})
}

func TestVaultTrial(t *testing.T) {
	on := []string{"server.trial=true"}
	flag := map[string]string{container + ".args": "*storageconfig.hcl -trial=true*"}
	testBehaviours(t, vault, []behaviour{
		statefulSet("recommended", with(on, "recommended=true"), flag),
		statefulSet("the user's configuration", with(on, `server.standalone.config=storage "file" { path = "/vault/data" }`), flag),
		statefulSet("back to production", []string{"server.trial=false"}, map[string]string{container + ".args": "* -trial=false*"}),
		statefulSet("its own certificate", with(on, "recommended=true"),
			map[string]string{".spec.template.spec.volumes[?(@.name=='tls')].secret.secretName": "vault-tls-trial"}),
		{name: "its job cannot touch production's CA", set: with(on, "recommended=true"), file: "server-tls-job.yaml", kind: "Role",
			want: map[string]string{".rules[0].resourceNames": `["vault-tls-trial","vault-tls-trial-ca"]`}},
		statefulSet("its end does not wait for the first server", []string{"recommended=true", "server.trial=false"},
			map[string]string{container + ".readinessProbe.exec.command[2]": "*-address=https://vault-0.vault-internal:8200 | grep*"}),
		{name: "with OnDelete, its end stops the servers", set: []string{"server.trial=false"}, file: configFile,
			want: map[string]string{".data.trial-ended": "true"}},
		{name: "the kit omits the value", set: []string{"recommended=true", "server.trial=false"}, file: configFile,
			want: map[string]string{`.data.recovery-kit\.yaml`: "*--set recommended=true\n#   helm install*"}},
		{name: "development mode", set: with(on, "server.dev.enabled=true"), file: configFile, fails: "server.trial"},
		{name: "another flag", set: with(on, "server.extraArgs=-trial=false"), file: configFile, fails: "server.extraArgs"},
		{name: "not a boolean", set: []string{"server.trial=yes"}, file: configFile, fails: "trial"},
	})
}

func TestOperatorRecommended(t *testing.T) {
	testBehaviours(t, operatorChart, []behaviour{
		{name: "the CA", set: []string{"recommended=true"}, file: "deployment.yaml", want: map[string]string{container + ".args": "*--server-tls-secret=vault/vault-tls*"}},
		{name: "the role apps", set: []string{"recommended=true", "controller.manager.extraEnv[0].name=OWN"}, file: "deployment.yaml", want: map[string]string{
			container + ".env[?(@.name=='STRONGROOM_APPS_ROLE')].value": "true", container + ".env[2].name": "OWN",
			container + ".env[?(@.name=='STRONGROOM_REPORT_OWN_SERVER')].value": "true",
			container + ".args[-1]": "--server-tls-secret=vault/vault-tls", // released images exit on a newer flag
		}},
		{name: "no access to the CA", set: []string{"recommended=true", "watchNamespaces={shop}"}, file: "deployment.yaml", fails: "Add vault to watchNamespaces"},
	})
}

func TestVaultAcceptedWarnings(t *testing.T) {
	accepts := func(name, codes string, set ...string) behaviour {
		return behaviour{name: name, set: set, file: configFile, want: map[string]string{".data.accepted-warnings": codes}}
	}
	testBehaviours(t, vault, []behaviour{
		accepts("one replica", "too_few_nodes", "recommended=true", "server.ha.replicas=1"),
		{name: "only until it has shrunk", file: configFile, want: map[string]string{".data.accepted-unless-shrunk": "too_few_nodes"}},
		{name: "the owner accepts that too", set: []string{"server.acceptedWarnings={too_few_nodes}"}, file: configFile,
			want: map[string]string{".data.accepted-warnings": "too_few_nodes", ".data.accepted-unless-shrunk": ""}},
		accepts("two replicas", "", "recommended=true", "server.ha.replicas=2"),
		accepts("the owner's", "manual_unseal too_few_nodes", "server.acceptedWarnings={manual_unseal}"),
	})
}
