package pki

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

func TestURLTemplatesAreBounded(t *testing.T) {
	c := &config{}
	c.Path = "https://ca/" + strings.Repeat("x", 1000)
	for _, list := range [][]string{{strings.Repeat("{{cluster_path}}", 1000)}, slices.Repeat([]string{"{{cluster_path}}"}, 1000)} {
		if _, err := (urls{Templated: true, CRL: list}).filled(c, "id"); err == nil || !strings.Contains(err.Error(), "64 KiB") {
			t.Errorf("%d URLs of 1 MB in total: %v", len(list), err)
		}
	}
}

func TestIdentityTemplatesAreBounded(t *testing.T) {
	caller := engine.Caller{Fill: func(string) (string, bool) { return strings.Repeat("x", 4096), true }}
	for n, valid := range map[int]bool{10: true, 20: false} {
		list := slices.Repeat([]string{"{{identity.entity.name}}"}, n)
		var domains, uris role
		domains.DomainsTemplate, domains.Domains, uris.URIsTemplate, uris.URIs = true, list, true, list
		for _, r := range []*role{&domains, &uris} {
			if _, err := r.filled(caller); (err == nil) != valid {
				t.Errorf("%d templates: %v", n, err)
			}
		}
	}
}
