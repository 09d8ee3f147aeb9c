package server

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/go-ldap/ldap/v3"
	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

// loginAs creates a person with that name at an auth method's source, in a group of the same name, and logs the person in.
// It returns nil if the source has the name already, or does not accept it.
type loginAs func(name string) *httptest.ResponseRecorder

type nameSource struct {
	start  func(s *fullServer, path string) loginAs // configures the auth method at path
	groups bool                                     // the source has groups
	inPath bool                                     // a name is one segment of the login's path
}

// nameSources has the source of names for each auth method. External sources keep every two names apart.
func nameSources() map[string]nameSource {
	return map[string]nameSource{
		"approle":    {start: appRoleSource},
		"cert":       {start: certSource},
		"github":     {start: gitHubSource, groups: true},
		"jwt":        {start: jwtSource, groups: true},
		"kubernetes": {start: kubernetesSource},
		"ldap":       {start: ldapSource, groups: true, inPath: true},
		"oidc":       {start: jwtSource, groups: true},
		"token":      {start: tokenSource},
		"userpass":   {start: userpassSource, inPath: true},
	}
}

func (s *fullServer) login(path string, body params) *httptest.ResponseRecorder {
	return s.send(http.MethodPost, path, "", toJSON(body))
}

func tokenSource(s *fullServer, path string) loginAs {
	s.write(path+"roles/r", params{"allowed_entity_aliases": "*", "allowed_policies": "default"})
	return func(name string) *httptest.ResponseRecorder {
		return s.send(http.MethodPost, path+"create/r", s.root, toJSON(params{"entity_alias": name}))
	}
}

func appRoleSource(s *fullServer, path string) loginAs {
	return func(name string) *httptest.ResponseRecorder {
		role := params{"role_id": name, "bind_secret_id": false, "secret_id_bound_cidrs": "0.0.0.0/0"}
		if s.send(http.MethodPost, path+"role/"+rand.Text(), s.root, toJSON(role)).Code >= 300 {
			return nil
		}
		return s.login(path+"login", params{"role_id": name})
	}
}

func userpassSource(s *fullServer, path string) loginAs {
	hash, err := bcrypt.GenerateFromPassword([]byte("password"), bcrypt.MinCost+1)
	if err != nil {
		s.t.Fatal(err)
	}
	return func(name string) *httptest.ResponseRecorder {
		user := path + "users/" + url.PathEscape(name)
		if s.send(http.MethodGet, user, s.root, "").Code != http.StatusNotFound || s.send(http.MethodPost, user, s.root, toJSON(params{"password_hash": string(hash)})).Code >= 300 {
			return nil
		}
		return s.login(path+"login/"+url.PathEscape(name), params{"password": "password"})
	}
}

func testKey() ed25519.PrivateKey { return ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) }

func signClaims(t *testing.T, claims params) string {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: testKey()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	claims["iat"], claims["exp"] = time.Now().Unix(), time.Now().Add(time.Hour).Unix()
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func jwtSource(s *fullServer, path string) loginAs {
	der, err := x509.MarshalPKIXPublicKey(testKey().Public())
	if err != nil {
		s.t.Fatal(err)
	}
	s.write(path+"config", params{"jwt_validation_pubkeys": []string{string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))}})
	s.write(path+"role/r", params{"role_type": "jwt", "user_claim": "sub", "groups_claim": "groups", "bound_audiences": "a"})
	return func(name string) *httptest.ResponseRecorder {
		return s.login(path+"login", params{"role": "r", "jwt": signClaims(s.t, params{"aud": "a", "sub": name, "groups": []string{name}})})
	}
}

func certSource(s *fullServer, path string) loginAs {
	issue := func(name string, ca *x509.Certificate) *x509.Certificate {
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour), IsCA: ca == nil, BasicConstraintsValid: true}
		if ca == nil {
			ca = c
		}
		der, err := x509.CreateCertificate(rand.Reader, c, ca, testKey().Public(), testKey())
		if err == nil {
			c, err = x509.ParseCertificate(der)
		}
		if err != nil {
			s.t.Fatal(err)
		}
		return c
	}
	ca := issue("ca", nil)
	s.write(path+"certs/r", params{"certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw}))})
	return func(name string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(s.t.Context(), http.MethodPost, "/v1/"+path+"login", nil)
		r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{issue(name, ca)}}
		s.handler.ServeHTTP(w, r)
		return w
	}
}

func gitHubSource(s *fullServer, path string) loginAs {
	github, id := githubtest.New(s.t), int64(100)
	s.write(path+"config", params{"organization": githubtest.Org, "base_url": github.URL})
	login := func(user, team string) *httptest.ResponseRecorder {
		id++
		token := fmt.Sprint("token-", id)
		github.Edit(func(d *githubtest.Data) {
			d.Users[id] = &githubtest.User{Login: user, Orgs: []int64{githubtest.OrgID}, Teams: []githubtest.Team{{ID: id, Org: githubtest.OrgID, Name: team, Slug: token}}}
			d.Tokens[token] = &githubtest.Token{User: id}
		})
		return s.login(path+"login", params{"token": token})
	}
	return func(name string) *httptest.ResponseRecorder {
		if w := login(name, name); w.Code != http.StatusBadGateway {
			return w
		}
		return login(fmt.Sprint("user-", id), name) // only a team can have that name
	}
}

// kubernetesSource uses the name as the service account's UID, which is the default alias.
func kubernetesSource(s *fullServer, path string) loginAs {
	const user = "system:serviceaccount:shop:app"
	var uid atomic.Value
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(params{"status": params{"authenticated": true, "user": params{"username": user, "uid": uid.Load()}}})
	}))
	s.t.Cleanup(api.Close)
	s.write(path+"config", params{"kubernetes_host": api.URL, "disable_local_ca_jwt": true,
		"kubernetes_ca_cert": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw}))})
	s.write(path+"role/r", params{"bound_service_account_names": "app", "bound_service_account_namespaces": "shop"})
	return func(name string) *httptest.ResponseRecorder {
		uid.Store(name)
		return s.login(path+"login", params{"role": "r", "jwt": signClaims(s.t, params{"sub": user, "jti": name})})
	}
}

func ldapSource(s *fullServer, path string) loginAs {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serveDirectory(conn)
		}
	}()
	s.write(path+"config", params{"url": "ldap://" + listener.Addr().String(), "userdn": "ou=people", "groupdn": "ou=groups", "userattr": "cn"})
	return func(name string) *httptest.ResponseRecorder {
		return s.login(path+"login/"+url.PathEscape(name), params{"password": hex.EncodeToString([]byte(name))})
	}
}

// serveDirectory is an LDAP server on which a user's password is the user's name in hex. Every search finds one entry, with
// that name as its cn.
func serveDirectory(conn net.Conn) {
	defer conn.Close()
	text := func(s string) *ber.Packet {
		return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
	}
	nest := func(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
		p := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
		for _, child := range children {
			p.AppendChild(child)
		}
		return p
	}
	var name []byte
	for request, err := ber.ReadPacket(conn); err == nil; request, err = ber.ReadPacket(conn) {
		respond := func(tag ber.Tag, children ...*ber.Packet) {
			conn.Write(nest(ber.ClassUniversal, ber.TagSequence, request.Children[0], nest(ber.ClassApplication, tag, children...)).Bytes())
		}
		success := []*ber.Packet{ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, 0, ""), text(""), text("")}
		switch op := request.Children[1]; op.Tag {
		case ldap.ApplicationBindRequest:
			name, _ = hex.DecodeString(op.Children[2].Data.String())
			respond(ldap.ApplicationBindResponse, success...)
		case ldap.ApplicationSearchRequest:
			cn := nest(ber.ClassUniversal, ber.TagSequence, text("cn"), nest(ber.ClassUniversal, ber.TagSet, text(string(name))))
			respond(ldap.ApplicationSearchResultEntry, text(fmt.Sprintf("cn=%x,ou=people", name)), nest(ber.ClassUniversal, ber.TagSequence, cn))
			respond(ldap.ApplicationSearchResultDone, success...)
		}
	}
}
