package sealconfig

import (
	"slices"
	"testing"
)

func TestSealFilesAreOnlyPaths(t *testing.T) {
	t.Setenv("CA_FILE", "/ca")
	s := Stanza{Params: map[string]string{
		"pin": "file:///pin", "tls_ca_cert": "env://CA_FILE", "lib": "libhsm.so", "token": "/secret", "credentials": `{"private_key":"x"}`,
	}}

	if got := s.files(); !slices.Equal(got, []string{"/ca", "/pin"}) {
		t.Error(got)
	}
}
