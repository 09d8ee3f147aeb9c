package sealconfig

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
)

// The CLI's variables must not point the seal at this server. The seal's own variables take precedence.
func TestSealEnvironment(t *testing.T) {
	env := map[string]string{"VAULT_ADDR": "https://127.0.0.1:8200", "VAULT_TOKEN": "hvs.env", "VAULT_TRANSIT_SEAL_KEY_NAME": "env-key", "VAULT_TRANSIT_SEAL_MOUNT_PATH": "env"}
	getenv := func(name string) string { return env[name] }
	seals := Stanzas{
		{Type: "transit", Params: map[string]string{"address": "https://far:8200", "key_name": "k"}},
		{Type: "transit", Disabled: true, Params: map[string]string{"address": "https://old:8200", "key_name": "k"}},
	}
	if err := seals.ApplyEnvironment(false, getenv); err != nil {
		t.Fatal(err)
	}
	if p := seals[0].Params; p["address"] != "https://far:8200" || p["token"] != "hvs.env" || p["key_name"] != "env-key" || p["mount_path"] != "env" {
		t.Errorf("the seal: %v", p)
	}
	if p := seals[1].Params; p["key_name"] != "k" || p["address"] != "https://old:8200" {
		t.Errorf("the old seal: %v", p)
	}
	env["VAULT_SEAL_TYPE"] = "transit"
	seals = nil
	if err := seals.ApplyEnvironment(false, getenv); err != nil || len(seals) != 1 || seals[0].Params["address"] != "https://127.0.0.1:8200" {
		t.Errorf("from the environment alone: %v, %v", seals, err)
	}
	if _, err := openSeal(seals[0]); err != nil {
		t.Error(err)
	}
	if err := seals.ApplyEnvironment(false, getenv); err != nil || len(seals) != 1 {
		t.Error("a seal of the type is there already", seals)
	}
	env["VAULT_SEAL_TYPE"] = "ocikms"
	if err := new(Stanzas).ApplyEnvironment(false, getenv); err == nil || !strings.Contains(err.Error(), `"ocikms" is not supported`) {
		t.Error(err)
	}
}

func TestSealKnowsItsHost(t *testing.T) {
	for address, want := range map[string]string{"https://user:password@127.0.0.1:8200/path": "127.0.0.1:8200", "localhost:8200": "localhost:8200", "": ""} {
		o := unseal.Options{Multi: true}
		if err := addSeal(&o, Stanza{Type: "transit", Params: map[string]string{"address": address}}); err != nil {
			t.Fatal(err)
		}
		if got := o.Configured[0].Host; got != want {
			t.Errorf("the host of %q is %q, want %q", address, got, want)
		}
	}
}
