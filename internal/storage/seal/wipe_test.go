package seal

import (
	"slices"
	"testing"
)

// The pool overwrites its copy of a key share when it drops the share.
func TestPoolWipesShares(t *testing.T) {
	_, shares, err := Deal(Config{Shares: 3, Threshold: 3})
	if err != nil {
		t.Fatal(err)
	}
	for name, drop := range map[string]func(*Pool){"Reset": (*Pool).Reset, "Forget": func(p *Pool) { p.Forget("holder") }, "overflow": (*Pool).evictOldest} {
		var p Pool
		p.Find(shares[0], "holder", 3, func(Key) bool { return false })
		memory := p.shares[0].share
		drop(&p)
		if slices.Max(memory) != 0 {
			t.Errorf("a share stays in memory after %s", name)
		}
	}
}
