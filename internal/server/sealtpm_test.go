package server

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
)

func TestTPMStanza(t *testing.T) {
	quiet(t)
	const multi = sealBase + "enable_multiseal = true\n"
	for body, key := range map[string]string{
		``:                             "device",
		`pcrs = 7`:                     "device pcrs=7",
		`PCRs = "7,0"`:                 "device pcrs=0,7",
		`device = "/run/swtpm/socket"`: "socket",
		`pcrs = "seven"`:               "invalid",
	} {
		write(t, map[string]string{"v.hcl": multi + "seal \"tpm\" {\n" + body + "\n}\nseal \"shamir\" {}\n"})
		c, _, err := LoadConfig("v.hcl")
		if err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		var o unseal.Options
		if err := sealconfig.Open(&o, c.Seals); err != nil || o.Configured[0].Key != key || !o.Configured[0].PerNode {
			t.Errorf("%s: %+v, %v; want the key %q", body, o.Configured, err, key)
		}
	}
	for config, want := range map[string]string{
		sealBase + `seal "tpm" {}`:                                "needs a second seal",
		multi + `seal "tpm" {}`:                                   "needs a second seal",
		multi + "seal \"shamir\" {}\nseal \"tpm\" { pcr = 7 }":    `pcr: seal "tpm" has no such setting`,
		multi + "seal \"shamir\" {}\nseal \"tpm\" { pcrs = [7] }": "pcrs",
	} {
		write(t, map[string]string{"v.hcl": config})
		if _, _, err := LoadConfig("v.hcl"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", config, err, want)
		}
	}
}
