package render

import (
	"strings"
	"testing"
	"text/template"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// Existing templates may use fields of api.Secret that Consul Template's Secret type lacks, such as MountType.
func TestTemplatesSeeEveryFieldOfAResponse(t *testing.T) {
	secret := &api.Secret{
		MountType: "kv", Auth: &api.SecretAuth{TokenPolicies: []string{"app"}}, WrapInfo: &api.SecretWrapInfo{CreationPath: "secret/a"},
	}
	var out strings.Builder
	fields := template.Must(template.New("").Parse("{{ .MountType }} {{ .Auth.TokenPolicies }} {{ .WrapInfo.CreationPath }}"))
	if err := fields.Execute(&out, templateValue(secret)); err != nil || out.String() != "kv [app] secret/a" {
		t.Errorf("rendered %q: %v", out.String(), err)
	}
}
