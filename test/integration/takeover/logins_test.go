//go:build clients

package takeover

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/hashicorp/vault/api"
	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/oidctest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

type fields = map[string]any

// A login function logs in and returns a new token. The login credentials are created only once, while Vault is still running.
type login func(t *testing.T, client *api.Client) *api.Secret

// tokenTTL is the TTL that every login and renewal grants.
const tokenTTL = 3600

func write(t *testing.T, client *api.Client, path string, body fields) *api.Secret {
	t.Helper()
	return must(client.Logical().Write(path, body))(t)
}

// writeRole writes an auth role or a user, and sets its token policy to "app".
func writeRole(t *testing.T, root *api.Client, path string, body fields) {
	t.Helper()
	body["token_policies"], body["token_ttl"] = "app", tokenTTL
	write(t, root, path, body)
}

func loginAt(path string, body fields) login {
	return func(t *testing.T, client *api.Client) *api.Secret { return write(t, client, path, body) }
}

// setUpLogins configures every auth method. identityDir contains the clients' certificate and key. That key also signs
// the JWT with which clients log in.
func setUpLogins(t *testing.T, root *api.Client, identityDir string) map[string]login {
	for _, method := range []string{"userpass", "approle", "jwt", "oidc", "cert", "ldap", "kubernetes"} {
		write(t, root, "sys/auth/"+method, fields{"type": method})
	}
	writeRole(t, root, "auth/userpass/users/ann", fields{"password": "ann's password"})
	writeRole(t, root, "auth/cert/certs/app", fields{"certificate": string(must(os.ReadFile(identityDir + "/tls.crt"))(t))})
	writeRole(t, root, "auth/approle/role/app", fields{})
	write(t, root, "auth/token/roles/periodic", fields{"allowed_policies": "app", "token_period": tokenTTL})
	create := func(path string, body fields) login {
		return func(t *testing.T, client *api.Client) *api.Secret {
			client.SetToken(root.Token())
			return write(t, client, path, body)
		}
	}
	return map[string]login{
		"token":      create("auth/token/create", fields{"policies": []string{"app"}, "ttl": "1h"}),
		"batch":      create("auth/token/create", fields{"policies": []string{"app"}, "ttl": "1h", "type": "batch"}),
		"periodic":   create("auth/token/create/periodic", fields{}),
		"userpass":   loginAt("auth/userpass/login/ann", fields{"password": "ann's password"}),
		"cert":       loginAt("auth/cert/login", fields{"name": "app"}),
		"approle":    loginAt("auth/approle/login", appRoleCredentials(t, root, "app")),
		"mfa":        setUpMFA(t, root),
		"jwt":        setUpJWT(t, root, identityDir),
		"oidc":       setUpOIDC(t, root),
		"ldap":       setUpLDAP(t, root),
		"kubernetes": setUpKubernetes(t, root),
	}
}

func appRoleCredentials(t *testing.T, root *api.Client, role string) fields {
	path := "auth/approle/role/" + role
	return fields{
		"role_id":   must(root.Logical().Read(path + "/role-id"))(t).Data["role_id"],
		"secret_id": write(t, root, path+"/secret-id", nil).Data["secret_id"],
	}
}

func setUpMFA(t *testing.T, root *api.Client) login {
	const path = "auth/userpass/login/max"
	password := fields{"password": "max's password"}
	writeRole(t, root, "auth/userpass/users/max", fields{"password": password["password"]})
	entity := write(t, root, path, password).Auth.EntityID
	method := write(t, root, "identity/mfa/method/totp", fields{"issuer": "test", "period": 30}).Data["method_id"].(string)
	generated := write(t, root, "identity/mfa/method/totp/admin-generate", fields{"method_id": method, "entity_id": entity})
	secret := must(otp.NewKeyFromURL(generated.Data["url"].(string)))(t).Secret()
	write(t, root, "identity/mfa/login-enforcement/max", fields{"mfa_method_ids": []string{method}, "identity_entity_ids": []string{entity}})
	var used string
	return func(t *testing.T, client *api.Client) *api.Secret {
		auth := write(t, client, path, password).Auth
		if auth.ClientToken != "" || auth.MFARequirement == nil {
			t.Fatal("the password alone passes")
		}
		poll.Within(t, pollTimeout, func() error { // until there is an unused code
			code := must(totp.GenerateCode(secret, time.Now()))(t)
			if code == used {
				return fmt.Errorf("the code is still %s", used)
			}
			used = code
			return nil
		})
		return must(client.Sys().MFAValidate(auth.MFARequirement.MFARequestID, fields{method: []string{used}}))(t)
	}
}

func setUpJWT(t *testing.T, root *api.Client, identityDir string) login {
	pair := must(tls.LoadX509KeyPair(identityDir+"/tls.crt", identityDir+"/tls.key"))(t)
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(pair.Leaf.PublicKey))(t)})
	write(t, root, "auth/jwt/config", fields{"jwt_validation_pubkeys": []string{string(public)}, "jwt_supported_algs": []string{"ES256"}})
	writeRole(t, root, "auth/jwt/role/app", fields{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "vault"})
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: pair.PrivateKey}, nil))(t)
	claims := jwt.Claims{Subject: "ci", Audience: jwt.Audience{"vault"}, IssuedAt: jwt.NewNumericDate(time.Now()), Expiry: jwt.NewNumericDate(time.Now().Add(time.Hour))}
	return loginAt("auth/jwt/login", fields{"role": "app", "jwt": must(jwt.Signed(signer).Claims(claims).Serialize())(t)})
}

func setUpOIDC(t *testing.T, root *api.Client) login {
	const callback = "http://localhost:8250/oidc/callback" // nothing connects to this URL, because the browser client below does not follow redirects
	provider := oidctest.Start(t)
	write(t, root, "auth/oidc/config", fields{
		"oidc_discovery_url": provider.URL, "oidc_discovery_ca_pem": provider.CA, "oidc_client_id": oidctest.Client, "oidc_client_secret": oidctest.Secret,
	})
	writeRole(t, root, "auth/oidc/role/app", fields{"user_claim": "sub", "allowed_redirect_uris": callback})
	browser := provider.Client()
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return func(t *testing.T, client *api.Client) *api.Secret {
		start := write(t, client, "auth/oidc/oidc/auth_url", fields{"role": "app", "redirect_uri": callback})
		page := must(browser.Get(start.Data["auth_url"].(string)))(t)
		defer page.Body.Close()
		back := must(url.Parse(page.Header.Get("Location")))(t)
		return must(client.Logical().ReadWithData("auth/oidc/oidc/callback", back.Query()))(t)
	}
}

func setUpLDAP(t *testing.T, root *api.Client) login {
	directory := ldaptest.New(t)
	directory.AddGroup(t, "movers", directory.AddPerson(t, "lee", "Lee", nil))
	write(t, root, "auth/ldap/config", fields{
		"url": directory.Secure, "certificate": directory.CA, "binddn": ldaptest.Reader, "bindpass": ldaptest.Password("reader"),
		"userdn": ldaptest.People, "userattr": "uid", "groupdn": ldaptest.Groups, "token_ttl": tokenTTL,
	})
	write(t, root, "auth/ldap/groups/movers", fields{"policies": "app"})
	return loginAt("auth/ldap/login/lee", fields{"password": ldaptest.Password("lee")})
}

func setUpKubernetes(t *testing.T, root *api.Client) login {
	cp := kubetest.New(t)
	kubectl := func(command string) string {
		return strings.TrimSpace(string(must(cp.Kubectl(t.Context(), strings.Fields(command)...).Output())(t)))
	}
	kubectl("create serviceaccount vault")
	kubectl("create serviceaccount app")
	kubectl("create clusterrolebinding vault --clusterrole=system:auth-delegator --serviceaccount=default:vault")
	write(t, root, "auth/kubernetes/config", fields{
		"kubernetes_host": cp.URL, "kubernetes_ca_cert": string(cp.CA), "token_reviewer_jwt": kubectl("create token vault"), "disable_local_ca_jwt": true,
	})
	writeRole(t, root, "auth/kubernetes/role/app", fields{"bound_service_account_names": "app", "bound_service_account_namespaces": "default"})
	return loginAt("auth/kubernetes/login", fields{"role": "app", "jwt": kubectl("create token app")})
}
