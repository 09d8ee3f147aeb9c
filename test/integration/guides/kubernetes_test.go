//go:build integration

package guides_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func kubernetesFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/operator":              {kubeInstall, kubeOperatorSetup},
		"guides/operator-generate":     {kubeInstall, kubeGenerateSetup},
		"guides/operator-push":         {kubeInstall, kubeSyncSecret},
		"guides/operator-secret-kinds": {kubeInstall, kubeSecretKindsSetup},
		"guides/operator-templates":    {kubeInstall, kubeSyncSecret},
		"guides/kubectl-plugin":        {kubeInstall, kubePluginSetup},
		"guides/config-resources":      {kubeInstall, kubeConfigResourcesSetup},
		"guides/injector":              {kubeInstall, kubeInjectorSetup},
		"guides/volumes":               {kubeInstall, kubeVolumesSetup},
		"guides/kubernetes-engine":     {kubeInstall, kubeEngineSetup},
		"guides/plugins-in-kubernetes": {kubeBuildSamplePlugin, kubeSamplePluginSetup},
	}
}

func kubeOperatorSetup(t *testing.T, s *session) {
	kubeStartOperator(t, s)
	kubeAfterPage(t, s, kubeValidate(t, s, "guides/operator", "guides/operator-auth"))
}

// kubeSyncSecret provides the result of the operator's main example, which the other operator pages build on.
func kubeSyncSecret(t *testing.T, s *session) {
	kubeStartOperator(t, s)
	s.follow(t, "guides/operator", "Sync a secret")
}

func kubeSecretKindsSetup(t *testing.T, s *session) {
	kubeSyncSecret(t, s)
	kubeAfterPage(t, s, kubeValidate(t, s, "guides/operator-secret-kinds"))
}

func kubeGenerateSetup(t *testing.T, s *session) {
	kubeSyncSecret(t, s)
	// kubectl wait cannot compare with a value that contains "=".
	const inSync = `want=$(vault kv get -field=password secret/shop/db | base64)
timeout 30 sh -c "until kubectl get secret db -n shop -o jsonpath={.data.password} | grep -qxF ${want:?}; do :; done"`
	s.before["Rotate the value"] = func() { s.run(t, inSync) }
	s.before["When the operator refuses to generate"] = func() {
		s.run(t, `test "$(vault kv get -version=1 secret/shop/db | tail -1)" != "$(vault kv get secret/shop/db | tail -1)"`+"\n"+inSync)
	}
	kubeAfterPage(t, s, inSync)
}

func kubePluginSetup(t *testing.T, s *session) {
	kubeSyncSecret(t, s)
	kubeAfterPage(t, s, "kubectl apply --dry-run=server -f access.yaml | grep 'vaultauthrole.*/kubernetes.shop created'")
}

// kubeConfigResourcesSetup installs the operator's chart for the page to upgrade. No pod can run, so the CRD job is disabled.
func kubeConfigResourcesSetup(t *testing.T, s *session) {
	kubeStartOperator(t, s, "--config-resources")
	s.run(t, "helm install vault-secrets-operator ./charts/vault-secrets-operator -n vault-secrets-operator --create-namespace --set hooks.upgradeCRDs.enabled=false")
	kubeAfterPage(t, s, "kubectl get deployment vault-secrets-operator -n vault-secrets-operator -o yaml | grep -e --config-resources")
}

// kubeReadAsApp logs in as the service account myapp/app and reads the secret, as the agent and the CSI driver do.
const kubeReadAsApp = `kubectl create namespace myapp
kubectl create serviceaccount app -n myapp
token=$(vault write -field=token auth/kubernetes/login role=app jwt="$(kubectl create token app -n myapp)")
VAULT_TOKEN=${token:?} vault kv get -field=password secret/app | grep correct-horse`

func kubeInjectorSetup(t *testing.T, s *session) {
	kubeStartWithAuth(t, s)
	s.run(t, "helm install vault ./charts/vault -n vault --take-ownership --set server.ha.enabled=true --set server.ha.raft.enabled=true")
	kubeAfterPage(t, s, "kubectl get deployment vault-agent-injector -n vault\n"+kubeReadAsApp)
}

func kubeVolumesSetup(t *testing.T, s *session) {
	kubeStartWithAuth(t, s)
	kubeAfterPage(t, s, "kubectl get csidriver csi.strongroom\n"+kubeReadAsApp+"\n"+kubeValidate(t, s, "guides/volumes"))
}

func kubeEngineSetup(t *testing.T, s *session) {
	kubeStart(t, s)
	s.run(t, "kubectl create namespace shop")
	s.follow(t, "guides/kubernetes-engine", "RBAC") // The page tells the reader to save this file first.
	t.Cleanup(func() {
		if t.Failed() {
			return
		}
		token := regexp.MustCompile(`service_account_token +(\S+)`).FindStringSubmatch(s.transcript)[1]
		s.save(t, "token", token)
		const canList = `kubectl --kubeconfig=/dev/null --server="$KUBE_URL" --certificate-authority=` + kubeAccountDir + `/ca.crt --token="$(cat token)" auth can-i list pods`
		kubeCheck(t, s, canList+" -n shop\n! "+canList+" -n default")
	})
}

// kubeValidate returns commands that send the pages' manifests to the API server as a dry run.
func kubeValidate(t *testing.T, s *session, pages ...string) string {
	var commands []string
	for _, page := range pages {
		for _, b := range readPage(t, page) {
			// The CRD of a SecretProviderClass belongs to another project.
			if b.Lang == "yaml" && strings.HasPrefix(b.Text, "apiVersion: ") && !strings.Contains(b.Text, "kind: SecretProviderClass") {
				name := fmt.Sprintf("%s-%d.yaml", filepath.Base(page), b.Line)
				s.save(t, name, b.Text)
				commands = append(commands, "kubectl apply --dry-run=server --validate=strict -f "+name)
			}
		}
	}
	return strings.Join(commands, "\n")
}

// kubeSamplePlugin is where kubeBuildSamplePlugin puts the plugin, so that the sandbox can find it.
func kubeSamplePlugin(t *testing.T) string {
	cache, err := os.UserCacheDir()
	check(t, err)
	return filepath.Join(cache, "strongroom", "guides", "sample-plugin")
}

func kubeBuildSamplePlugin(t *testing.T) {
	build := exec.CommandContext(t.Context(), "go", "build", "-C", "../plugins/testdata", "-o", kubeSamplePlugin(t), "./sample")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the sample plugin: %v\n%s", err, output)
	}
}

// kubeSamplePluginSetup does what the page's values do: it copies the plugin, and sets plugin_directory.
func kubeSamplePluginSetup(t *testing.T, s *session) {
	s.run(t, "cp "+kubeSamplePlugin(t)+" my-plugin\ninstall -D -t /opt/plugins my-plugin")
	config := s.server.Nodes[0].Config
	writeFile(t, config, readFile(t, config)+"plugin_directory = \"/opt/plugins\"\n")
	t.Run("restart", func(t *testing.T) {
		t.Chdir("/opt") // The server inherits this directory, and the sample plugin writes its log there.
		kubeRestartServer(t, s)
	})
	kubeAfterPage(t, s, "vault path-help my-plugin | grep 'A sample plugin'")
}
