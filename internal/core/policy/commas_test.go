package policy

import (
	"strings"
	"testing"
)

func TestJSONPolicyWithTrailingCommas(t *testing.T) {
	mustParse(t, "p", `{"path":{"a/*":{"capabilities":["read",],},}}`)
	if _, err := Parse("p", `{"path":{"a/*":{"capabilities":[,]}}}`); err == nil || !strings.Contains(err.Error(), "not valid JSON") {
		t.Errorf("a comma without a value: %v", err)
	}
}
