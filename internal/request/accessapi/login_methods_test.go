package accessapi_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"maps"
	"math/big"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

// loginMethod is an auth method with one role, whose logins get the policy "p".
type loginMethod struct {
	role string // its path below the mount
	// options has values for each of the role's fields that affects a template. A role gets one of them, or nil for none.
	options map[string][]any
	// setUp writes the role. It returns a function that logs in as a caller whose attributes derive from who.
	setUp func(s server, role fields) (login func(who string) *gateway.Response)
}

func loginMethods() map[string]loginMethod {
	return map[string]loginMethod{
		"approle":  {"role/r", map[string][]any{"role_id": {"id"}, "bind_secret_id": {false, true}}, setUpAppRole},
		"userpass": {"users/r", nil, setUpUserpass},
		"github":   {"config", nil, setUpGitHub},
		"cert":     {"certs/r", map[string][]any{"allowed_metadata_extensions": {nil, "1.2.3.4"}}, setUpCert},
		"kubernetes": {"role/r", map[string][]any{
			"alias_name_source": {"serviceaccount_uid", "serviceaccount_name"}, "bound_service_account_names": {"*", "red,blue"}, "bound_service_account_namespaces": {"ns-*"},
		}, setUpKubernetes},
		"jwt": {"role/r", map[string][]any{
			"user_claim": {"sub", "team"}, "user_claim_json_pointer": {false, true}, "groups_claim": {nil, "groups"},
			"claim_mappings": {nil, fields{"team": "team"}, fields{"/org/unit": "team", "sub": "other"}},
			"bound_claims":   {nil, fields{"team": []string{"red", "blue"}}}, "bound_claims_type": {"string", "glob"},
		}, setUpJWT},
	}
}

func (m loginMethod) allOptions() map[string][]any {
	all := map[string][]any{"alias_metadata": {nil, fields{"team": "green"}}}
	maps.Copy(all, m.options)
	return all
}

func (s server) logIn(path string, body fields) *gateway.Response {
	s.T.Helper()
	return s.Must("", engine.Update, "auth/m/"+path, encode(body))
}

func with(body, more fields) fields {
	maps.Copy(more, body)
	return more
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader)) }

// newSigner returns a public key in PEM, and a function that signs a JWT with its private key.
func newSigner() (string, func(claims fields) string) {
	key := newKey()
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil))
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(&key.PublicKey))})), func(claims fields) string {
		claims["iat"], claims["exp"] = time.Now().Unix(), time.Now().Add(time.Hour).Unix()
		return must(jwt.Signed(signer).Claims(claims).Serialize())
	}
}

func setUpAppRole(s server, role fields) func(string) *gateway.Response {
	s.write("auth/m/role/r", with(role, fields{"secret_id_bound_cidrs": "10.0.0.0/8"}))
	return func(who string) *gateway.Response {
		body := fields{"role_id": role["role_id"]}
		if role["bind_secret_id"] == true {
			body["secret_id"] = activetest.Data(s.T, s.write("auth/m/role/r/secret-id", fields{"metadata": encode(fields{"team": who, "role_name": who})}))["secret_id"]
		}
		return s.logIn("login", body)
	}
}

func setUpUserpass(s server, role fields) func(string) *gateway.Response {
	s.write("auth/m/users/r", with(role, fields{"password": "x"}))
	return func(string) *gateway.Response { return s.logIn("login/r", fields{"password": "x"}) }
}

func setUpGitHub(s server, role fields) func(string) *gateway.Response {
	s.write("auth/m/config", with(role, fields{"organization": githubtest.Org, "base_url": githubtest.New(s.T).URL}))
	return func(who string) *gateway.Response {
		return s.logIn("login", fields{"token": map[string]string{"red": githubtest.Ada, "blue": githubtest.Bob}[who]})
	}
}

func setUpJWT(s server, role fields) func(string) *gateway.Response {
	key, sign := newSigner()
	s.write("auth/m/config", fields{"jwt_validation_pubkeys": []string{key}})
	s.write("auth/m/role/r", with(role, fields{"role_type": "jwt", "bound_audiences": "a"}))
	return func(who string) *gateway.Response {
		return s.logIn("login", fields{"role": "r", "jwt": sign(fields{"aud": "a", "sub": "ada", "team": who, "org": fields{"unit": "unit-" + who}, "groups": []string{who}})})
	}
}

func setUpKubernetes(s server, role fields) func(string) *gateway.Response {
	key, sign := newSigner()
	s.write("auth/m/config", fields{"kubernetes_host": "https://127.0.0.1:1", "pem_keys": []string{key}, "local_token_verification": true, "disable_local_ca_jwt": true})
	s.write("auth/m/role/r", role)
	return func(who string) *gateway.Response {
		return s.logIn("login", fields{"role": "r", "jwt": sign(fields{
			"iss": "cluster", "aud": "cluster", "sub": "system:serviceaccount:ns-" + who + ":" + who,
			"kubernetes.io": fields{"namespace": "ns-" + who, "serviceaccount": fields{"name": who, "uid": "uid-" + who}},
		})})
	}
}

func setUpCert(s server, role fields) func(string) *gateway.Response {
	key, now := newKey(), time.Now()
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	ca = must(x509.ParseCertificate(must(x509.CreateCertificate(cryptorand.Reader, ca, ca, &key.PublicKey, key))))
	s.write("auth/m/certs/r", with(role, fields{"certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw}))}))
	return func(who string) *gateway.Response {
		leaf := &x509.Certificate{
			SerialNumber: new(big.Int).SetBytes([]byte(who)), Subject: pkix.Name{CommonName: "host"}, SubjectKeyId: []byte(who), NotBefore: ca.NotBefore, NotAfter: ca.NotAfter,
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, ExtraExtensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3, 4}, Value: must(asn1.Marshal(who))}},
		}
		leaf = must(x509.ParseCertificate(must(x509.CreateCertificate(cryptorand.Reader, leaf, ca, &newKey().PublicKey, key))))
		resp, err := s.Serve(s.T.Context(), &gateway.Request{Operation: engine.Update, Path: "auth/m/login", Peer: []*x509.Certificate{leaf}, Remote: netip.MustParseAddrPort("10.0.0.1:1")})
		if err != nil {
			s.T.Fatal(err)
		}
		return resp
	}
}

// randomRoles returns roles in which each option occurs, in random combinations.
func (m loginMethod) randomRoles(r *rand.Rand) []fields {
	options, n := m.allOptions(), 0
	for _, values := range options {
		n = max(n, len(values))
	}
	roles := make([]fields, n)
	for i := range roles {
		roles[i] = fields{"token_policies": "p"}
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		for i, j := range r.Perm(n) {
			if value := options[name][j%len(options[name])]; value != nil {
				roles[i][name] = value
			}
		}
	}
	return roles
}
