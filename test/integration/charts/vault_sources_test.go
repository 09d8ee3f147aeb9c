//go:build charts

package charts

import "testing"

// The doctor's volumes must not give the server a key that it does not already receive.
func TestVaultSources(t *testing.T) {
	const mirror = pod + ".volumes[?(@.name=='doctor-source-1')].secret"
	volume := []string{"server.volumes[0].name=own", "server.volumes[0].secret.secretName=own"}
	mounted := with(volume, "server.volumeMounts[0].name=own", "server.volumeMounts[0].mountPath=/own")
	variable := []string{
		"server.extraSecretEnvironmentVars[0].envName=A",
		"server.extraSecretEnvironmentVars[0].secretName=own",
		"server.extraSecretEnvironmentVars[0].secretKey=a",
	}

	none := map[string]string{mirror: ""}
	keys := func(names string) map[string]string {
		return map[string]string{mirror + ".secretName": "own", mirror + ".optional": "true", mirror + ".items[*].key": names}
	}

	testBehaviours(t, vault, []behaviour{
		statefulSet("a variable", variable, keys("a")),
		statefulSet("a whole volume", mounted, keys("")),
		statefulSet("items", with(mounted, "server.volumes[0].secret.items[0].key=a", "server.volumes[0].secret.items[0].path=b"), keys("a")),
		statefulSet("a subPath", with(mounted, "server.volumeMounts[0].subPath=a"), keys("a")),
		statefulSet("a subPathExpr", with(mounted, "server.volumeMounts[0].subPathExpr=$(HOSTNAME)"), none),
		statefulSet("a sidecar's volume", volume, none),
		statefulSet("the only seal", []string{"server.seals[0].type=transit", "server.seals[0].secretName=own", "server.seals[0].secretKeys[0]=token"}, keys("")),
	})
}
