package pki

import (
	"slices"
	"strings"
	"testing"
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
