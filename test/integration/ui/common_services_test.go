//go:build integration

package ui_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/test/bench/tokenreview"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// setting describes the services that the steps need besides their cluster. browser/lib.mjs exports it.
type setting map[string]any

// variable returns the environment variable that passes s to the steps.
func (s setting) variable(t *testing.T) string {
	b, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return "SETTING=" + string(b)
}

// commonServices are those that both tests need. The server connects to them when a form saves its configuration.
type commonServices struct {
	postgres    *pgtest.Cluster
	directory   *ldaptest.Directory
	tokenReview *tokenreview.Server

	// Tokens of the service account default, in the namespaces vault and app.
	reviewerToken, appToken string
}

func startCommonServices(t *testing.T) commonServices {
	review, err := tokenreview.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(review.Close)

	issue := func(namespace string) string {
		token, err := review.Issue(namespace, "default")
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	return commonServices{
		postgres:      pgtest.New(t),
		directory:     ldaptest.New(t),
		tokenReview:   review,
		reviewerToken: issue("vault"),
		appToken:      issue("app"),
	}
}

func (s commonServices) setting(t *testing.T) setting {
	return setting{
		"database": map[string]string{"url": s.postgres.URL("postgres", ""), "password": s.postgres.Password},
		"jwt":      signedToken(t),
		"ldap": map[string]any{
			"url":      s.directory.Secure,
			"ca":       s.directory.CA,
			"people":   ldaptest.People,
			"groups":   ldaptest.Groups,
			"reader":   ldaptest.Reader,
			"password": map[string]string{"ada": ldaptest.Password("ada"), "reader": ldaptest.Password("reader")},
		},
		"kubernetes": map[string]any{
			"jwt": s.appToken,
			"config": map[string]string{
				"kubernetes_host":    s.tokenReview.URL,
				"kubernetes_ca_cert": s.tokenReview.CA,
				"token_reviewer_jwt": s.reviewerToken,
			},
		},
	}
}

// signedToken is a JWT of https://issuer.example, and the public key that it is verified with.
func signedToken(t *testing.T) map[string]string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(map[string]any{"iss": "https://issuer.example", "sub": "build-7", "aud": "strongroom", "project": "shop",
		"iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{"key": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})), "token": token}
}
