package lockout

import (
	"net/netip"
	"slices"
	"testing"
)

var private netip.Addr

func source(i int) netip.Addr { return netip.AddrFrom4([4]byte{203, 0, 113, byte(i)}) }

func useUpAttempts(g *Guard, from netip.Addr) {
	for range 5 {
		g.Login(ada(), Config{}, from).CountFailure()
	}
}

func wantLocked(t *testing.T, g *Guard, from netip.Addr, want bool) {
	t.Helper()
	if got := g.Login(ada(), Config{}, from).Locked(); got != want {
		t.Errorf("from %v: locked is %t, want %t", from, got, want)
	}
}

func TestStrangerLocksOnlyThemselvesOut(t *testing.T) {
	g := New(100)
	for range 2 * publicSources {
		useUpAttempts(g, source(1))
	}

	wantLocked(t, g, source(1), true)
	wantLocked(t, g, source(2), false)
	wantLocked(t, g, private, false)

	if !g.Login(ada(), Config{}, source(2)).Passed() {
		t.Error("the right password from another source was refused")
	}
	if g.Login(ada(), Config{}, source(1)).Passed() {
		t.Error("another source's login unlocked the stranger")
	}
}

func TestManySourcesLockOnlyThePublicListener(t *testing.T) {
	g := New(100)
	for i := range publicSources {
		wantLocked(t, g, source(i), false)
		useUpAttempts(g, source(i))
	}

	wantLocked(t, g, source(200), true)
	wantLocked(t, g, private, false)
	if got := g.List(); !slices.Equal(got, []Name{ada()}) {
		t.Errorf("listed %v, want the name once", got)
	}

	g.Clear(ada())
	wantLocked(t, g, source(0), false)
	wantLocked(t, g, source(200), false)
}

func TestPrivateLockAppliesEverywhere(t *testing.T) {
	g := New(100)
	useUpAttempts(g, private)

	wantLocked(t, g, private, true)
	wantLocked(t, g, source(1), true)
}
