//go:build integration

package doctor_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// The parameters of a CA that has a month left of ten years, and of one that has just started.
const (
	oldCA = " key_type=ec ttl=720h not_before_duration=87000h"
	newCA = " key_type=ec ttl=43800h"
)

// expectIssuerWarnings checks that one report has exactly these warnings, each given by a part of its message.
func (s site) expectIssuerWarnings(want ...string) {
	s.t.Helper()
	var got []string
	for _, f := range s.report().Check(doctor.Resources).Findings {
		if f.Code == "issuer_expiry" || f.Code == "not_checked" {
			got = append(got, f.Message)
		}
	}

	if !slices.EqualFunc(got, want, strings.Contains) {
		s.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestExpiringRootCA(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})

	s.sh(`vault namespace create team; export VAULT_NAMESPACE=team
vault secrets enable -max-lease-ttl=87600h pki; vault write pki/root/generate/internal common_name=Team` + oldCA)
	s.expectIssuerWarnings()

	const mount = `'/-ca $(false)'`
	s.sh("vault secrets enable -max-lease-ttl=87600h -path=" + mount + " pki")
	s.sh("vault write " + mount + "/root/generate/internal common_name=Old issuer_name=old" + oldCA)
	s.sh("vault write " + mount + "/root/rotate/internal common_name=New issuer_name=new" + newCA)
	fix := s.finds(doctor.Resources, doctor.Warning, "issuer_expiry", "issuer old in -ca").Fix

	s.sh(strings.ReplaceAll(fix, "<NEW_ISSUER>", "new"))
	s.expectIssuerWarnings()

	s.sh("vault write " + mount + "/roles/web issuer_ref=old")
	s.expectIssuerWarnings("issuer old")

	s.sh("vault patch " + mount + "/issuer/old usage=crl-signing")
	s.expectIssuerWarnings()

	s.sh("vault secrets enable pki; vault read -field=certificate " + mount + "/issuer/old | vault write pki/issuers/import/cert pem_bundle=-")
	s.expectIssuerWarnings() // it has no key
}

func TestExpiringIntermediateCA(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	addIntermediate := func(mount, name, parameters string) {
		s.sh("vault write -field=csr " + mount + "/intermediate/generate/internal key_type=ec common_name=" + name +
			" | vault write -field=certificate pki/root/sign-intermediate format=pem_bundle csr=- common_name=" + name + parameters +
			" | vault write " + mount + "/intermediate/set-signed certificate=-")
	}
	s.sh("for path in pki pki_int; do vault secrets enable -max-lease-ttl=87600h -path=$path pki; done")
	s.sh("vault write pki/root/generate/internal common_name=Old issuer_name=old" + oldCA)
	s.sh("vault patch pki/issuer/old leaf_not_after_behavior=permit")

	addIntermediate("pki_int", "Outliving", newCA)
	s.sh("vault read -field=certificate pki/issuer/old | vault write pki_int/issuers/import/cert pem_bundle=-")
	s.sh("vault write pki/root/rotate/internal common_name=New issuer_name=new" + newCA + "; vault write pki/config/issuers default=new")
	s.expectIssuerWarnings(`in pki_int/ has the CA "Old" in its chain`)
	s.sh("vault secrets disable pki_int")

	// Requests name this one, and the default issuer is a root, so nothing has replaced it.
	addIntermediate("pki", "Named", oldCA)
	s.expectIssuerWarnings("in pki/ expires")

	addIntermediate("pki", "Named", " ttl=20000h")
	s.expectIssuerWarnings()
}
