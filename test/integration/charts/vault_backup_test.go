//go:build charts

package charts

import "testing"

func TestVaultRestore(t *testing.T) {
	const set = "server-statefulset.yaml"
	bucket := []string{"server.restore.url=s3://backups/prod", "server.restore.secretName=r2"}
	fromSecret := func(name string) string {
		return container + ".env[?(@.name=='" + name + "')].valueFrom.secretKeyRef"
	}
	testBehaviours(t, vault, []behaviour{
		{name: "HCL", set: with(bucket, "server.standalone.config=ui = true", "server.restore.at=2026-01-02T03:04:05+01:00", "server.restore.clusterId=ab-12"), file: configFile, want: map[string]string{
			hcl: "ui = true\n\nrestore \"aws-s3\" {\n  at = \"2026-01-02T03:04:05+01:00\"\n  cluster_id = \"ab-12\"\n  nodes = 1\n  url = \"s3://backups/prod\"\n}\ndisable_mlock = true",
		}},
		{name: "JSON", set: with(bucket, "server.ha.enabled=true", "server.ha.replicas=5", `server.ha.config=\{\}`), file: configFile, want: map[string]string{
			hcl: `{"disable_mlock":true,"restore":{"aws-s3":{"nodes":5,"url":"s3://backups/prod"}}}`,
		}},
		{name: "a second block in HCL", set: with(bucket, `server.standalone.config=restore "aws-s3" \{\}`), file: configFile, fails: "has its own restore block"},
		{name: "a second block in JSON", set: with(bucket, `server.standalone.config=\{"restore": \{\}\}`), file: configFile, fails: `has its own "restore"`},
		{name: "a time without a bucket", set: []string{"server.restore.at=2026-01-02T03:04:05Z"}, file: set, fails: "need server.restore.url"},
		{name: "pods that start in order", set: with(with(bucket, raft...), "server.podManagementPolicy=OrderedReady"), file: set, fails: "needs server.podManagementPolicy=Parallel"},
		{name: "one snapshot", set: []string{"server.restore.url=s3://backups/prod/one.snap"}, file: "warnings-configmap.yaml", want: map[string]string{
			".data.warnings": "server.restore.url: names a single snapshot. After the restore, set the URL to the prefix that holds the snapshots. Otherwise the next restore ignores all newer snapshots",
		}},
		statefulSet("the Secret", bucket, map[string]string{
			fromSecret("AWS_SECRET_ACCESS_KEY") + ".name": "r2", fromSecret("AWS_SECRET_ACCESS_KEY") + ".optional": "false", fromSecret("AWS_ENDPOINT_URL") + ".optional": "true",
		}),
		statefulSet("an endpoint in the values", with(bucket, "server.restore.endpoint=https://r2.example"), map[string]string{
			env("AWS_ENDPOINT_URL"): "https://r2.example", fromSecret("AWS_ENDPOINT_URL") + ".name": "",
		}),
		statefulSet("a variable of the user's", with(bucket, "server.extraSecretEnvironmentVars[0].envName=AWS_REGION", "server.extraSecretEnvironmentVars[0].secretName=mine", "server.extraSecretEnvironmentVars[0].secretKey=k"),
			map[string]string{fromSecret("AWS_REGION") + ".name": "mine"}),
		statefulSet("the pod's identity", bucket[:1], map[string]string{fromSecret("AWS_ACCESS_KEY_ID") + ".name": ""}),
	})
}
