package ssh

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"golang.org/x/crypto/ssh"
)

func TestKeyIDIsBounded(t *testing.T) {
	public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(edKey))
	if err != nil {
		t.Fatal(err)
	}
	params := caParams{KeyIDFormat: strings.Repeat("{{token_display_name}}", 1000)}
	if _, err := params.keyID("web", "", public, engine.Caller{DisplayName: strings.Repeat("x", 1000)}); err == nil || !strings.Contains(err.Error(), "key_id_format") {
		t.Errorf("a key ID of 1 MB: %v", err)
	}
}

func TestIdentityTemplatesShareOneLimit(t *testing.T) {
	const template = "{{identity.entity.name}}"
	caller := engine.Caller{Fill: func(string) (string, bool) { return strings.Repeat("x", 4096), true }}
	for n, valid := range map[int]bool{10: true, 20: false} {
		list, extensions := strings.Repeat(template+",", n), map[string]string{}
		for i := range n {
			extensions[fmt.Sprint(i)] = template
		}
		for field, set := range map[string]func(*role){
			"default_extensions": func(r *role) { r.ExtensionsTemplate, r.DefaultExtensions = true, extensions },
			"default_user":       func(r *role) { r.DefaultUserTemplate, r.DefaultUser = true, list },
			"allowed_users":      func(r *role) { r.UsersTemplate, r.Users = true, list },
			"allowed_domains":    func(r *role) { r.DomainsTemplate, r.Domains = true, list },
		} {
			r := &role{}
			r.UserCertificates, r.EmptyPrincipals, r.Users = true, true, wildcard
			set(r)
			if err := r.applyRequest(&ssh.Certificate{}, &certificateRequest{Type: "user"}, caller); (err == nil) != valid {
				t.Errorf("%d templates in %s: %v", n, field, err)
			}
		}
	}
}
