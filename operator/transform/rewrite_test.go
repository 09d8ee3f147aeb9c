package transform

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

func TestRewriteIsBounded(t *testing.T) {
	if _, err := NewRewriter([]v1beta1.KeyRewrite{{Pattern: "(?:" + strings.Repeat("a", 400) + "){1000}"}}); err == nil {
		t.Error("a pattern of 400,000 instructions is accepted")
	}
	rewriter, err := NewRewriter([]v1beta1.KeyRewrite{{Pattern: ".", Replacement: strings.Repeat("x", 512)}})
	if err != nil {
		t.Fatal(err)
	}
	if name, err := rewriter.Rename(strings.Repeat("k", 10_000), func(string) error { return nil }); err == nil {
		t.Errorf("the name has %d bytes", len(name))
	}
}
