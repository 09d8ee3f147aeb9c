package ldap

import (
	"strings"
	"testing"
)

func TestFilterIsBounded(t *testing.T) {
	if _, err := render(strings.Repeat("{{.UserAttr}}", 1000), map[string]string{"UserAttr": strings.Repeat("x", 1000)}); err == nil {
		t.Error("a filter of 1 MB is accepted")
	}
}
