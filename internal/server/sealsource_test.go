package server

import (
	"slices"
	"testing"
)

func TestSealFilesAreOnlyPaths(t *testing.T) {
	t.Setenv("CA_FILE", "/ca")
	s := SealStanza{Params: map[string]string{
		"pin": "file:///pin", "tls_ca_cert": "env://CA_FILE", "lib": "libhsm.so", "token": "/secret", "credentials": `{"private_key":"x"}`,
	}}

	if got := s.files(); !slices.Equal(got, []string{"/ca", "/pin"}) {
		t.Error(got)
	}
}

func TestStartNeedsTheDisabledSealsKey(t *testing.T) {
	params := map[string]string{"current_key_id": "1", "current_key": "file://" + t.TempDir() + "/deleted"}
	for _, multi := range []bool{false, true} {
		err := checkStartFiles(&Config{Seals: []SealStanza{{Type: "static", Disabled: true, Multi: multi, Params: params}}})
		if (err == nil) != multi {
			t.Errorf("enable_multiseal = %t: got %v", multi, err)
		}
	}
}
