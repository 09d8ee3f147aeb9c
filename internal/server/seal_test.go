package server

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
)

const sealBase = "disable_mlock = true\nstorage \"inmem\" {}\nlistener \"tcp\" { tls_disable = true }\n"

// quiet clears the environment variables that can configure a seal.
func quiet(t *testing.T) {
	t.Helper()
	ofSeal := regexp.MustCompile(`^(VAULT|BAO|AWS|AZURE|GOOGLE|GCPCKMS)`)
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if ofSeal.MatchString(name) && !slices.Contains(nometadata.Env(), entry) {
			t.Setenv(name, "")
		}
	}
}

func TestSealStanzas(t *testing.T) {
	quiet(t)
	write(t, map[string]string{"v.hcl": sealBase + `
seal "transit" {
  address = "https://a:8200"
  token = "hvs.secret-token"
  key_name = "k"
  mount_path = "transit/"
  priority = 1
  tls_skip_verify = "true"
  colour = "red"
}
seal "static" {
  disabled = "true"
  current_key_id = "one"
  current_key = "c2VjcmV0"
}
seal "peer" {
  service_account = "vault"
}
`})
	c, warnings, err := LoadConfig("v.hcl")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(warnings, "\n")
	if !strings.Contains(text, "colour") || !strings.Contains(text, "priority") || strings.Contains(text, "secret-token") || len(warnings) != 2 {
		t.Errorf("warnings: %s", text)
	}
	want := sealconfig.Stanzas{
		{Type: "transit", Params: map[string]string{"address": "https://a:8200", "token": "hvs.secret-token", "key_name": "k", "mount_path": "transit/", "tls_skip_verify": "true"}},
		{Type: "static", Disabled: true, Params: map[string]string{"current_key_id": "one", "current_key": "c2VjcmV0"}},
		{Type: "peer", Params: map[string]string{"service_account": "vault"}},
	}
	if len(c.Seals) != len(want) {
		t.Fatal(c.Seals)
	}
	for i, w := range want {
		if s := c.Seals[i]; s.Type != w.Type || s.Disabled != w.Disabled || !maps.Equal(s.Params, w.Params) {
			t.Errorf("%v is %v %v", s, s.Disabled, s.Params)
		}
	}
	if s := fmt.Sprintf("%v %+v", c.Seals, c.Seals); strings.Contains(s, "secret") {
		t.Error("parameters print:", s)
	}
}

func TestSealErrors(t *testing.T) {
	quiet(t)
	const secret = "s3cr3t-value"
	static := func(lines string) string {
		return "seal \"static\" {\ncurrent_key_id = \"a\"\n" + lines + "\n}"
	}
	key := base64.StdEncoding.EncodeToString(make([]byte, 32))
	for name, c := range map[string]struct{ text, want string }{
		"two":             {static("current_key = \""+key+"\"") + "\n" + `seal "transit" {}`, "conflicts with the seal at v.hcl:4:1"},
		"two old":         {"seal \"static\" { disabled = true }\nseal \"transit\" { disabled = true }", "needs enable_multiseal"},
		"disabled shamir": {`seal "shamir" { disabled = true }`, "cannot be disabled: remove the block"},
		"block":           {"seal \"static\" {\ncurrent_key {}\n}", "current_key: expected a single value"},
		"no key":          {static(""), "current_key_id and current_key are required"},
		"short":           {static(`current_key = "` + secret + `"`), "the key must be 32 bytes"},
		"no file":         {static(`current_key = "file:///does/not/exist"`), "current_key: open /does/not/exist"},
		"no variable":     {static(`current_key = "env://STRONGROOM_NO_SUCH_KEY"`), "the environment variable STRONGROOM_NO_SUCH_KEY is not set"},
		"half a previous": {static("current_key = \"" + key + "\"\nprevious_key = \"" + key + "\""), "previous_key_id and previous_key are required"},
		"same id":         {static("current_key = \"" + key + "\"\nprevious_key = \"" + key + "\"\nprevious_key_id = \"a\""), "are the same"},
		"transit":         {`seal "transit" { token = "` + secret + `" }`, "address, token, key_name and mount_path are required"},
		"transit flag":    {`seal "transit" { disable_renewal = "maybe" }`, "disable_renewal: must be true or false"},
		"transit CA":      {`seal "transit" { tls_ca_cert = "/does/not/exist" }`, "tls_ca_cert: open"},
		"transit client":  {`seal "transit" { tls_client_cert = "v.hcl" }`, "tls_client_cert and tls_client_key"},
	} {
		write(t, map[string]string{"v.hcl": sealBase + c.text})
		config, _, err := LoadConfig("v.hcl")
		if err == nil {
			err = sealconfig.Open(&unseal.Options{}, config.Seals)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "v.hcl:") {
			t.Errorf("%s: %v", name, err)
		} else if strings.Contains(err.Error(), secret) {
			t.Errorf("%s shows a secret: %v", name, err)
		}
	}
}

// A server whose configuration has a static seal needs nobody.
func TestStaticServer(t *testing.T) {
	quiet(t)
	write(t, map[string]string{"v.hcl": sealBase + "seal \"static\" {\ncurrent_key_id = \"a\"\ncurrent_key = \"" + base64.StdEncoding.EncodeToString(make([]byte, 32)) + "\"\n}"})
	c, _, err := LoadConfig("v.hcl")
	if err != nil {
		t.Fatal(err)
	}
	nc, err := nodeConfig(c, Options{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	n := node.New(nc)
	if err := n.Start(nil); err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	res, err := n.Init(context.Background(), founding.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1})
	if err != nil || !res.Recovery {
		t.Fatal(err)
	}
	if st := n.State(); st.Sealed || !st.Active || st.SealType != "static" {
		t.Errorf("%+v", st)
	}
}
