package seal

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// For every usual threshold the right shares are found among wrong ones, whatever comes
// between them, and what one more share may cost is bounded.
func TestPool(t *testing.T) {
	wrong := func() []byte {
		b := make([]byte, secret.KeySize+1)
		rand.Read(b)
		return b
	}
	for threshold := 2; threshold <= 7; threshold++ {
		for _, holders := range []string{"one", "each"} {
			key, shares, err := Deal(Config{Shares: threshold + 2, Threshold: threshold})
			if err != nil {
				t.Fatal(err)
			}
			tried := 0
			right := func(k Key) bool { tried++; return bytes.Equal(k, key) }
			var p Pool
			for i := range threshold {
				for len(p.shares) < poolSize(threshold) { // Find would try each of them
					p.shares = append(p.shares, submission{wrong(), "stranger"})
				}
				if p.Find(wrong(), "stranger", threshold, right) != nil {
					t.Fatal("a wrong share was found right")
				}
				holder := "holder"
				if holders == "each" {
					holder = fmt.Sprint(holder, i)
				}
				tried = 0
				got := p.Find(shares[i], holder, threshold, right)
				if found := got != nil; found != (i == threshold-1) {
					t.Errorf("threshold %d, %s: after %d right shares found: %v", threshold, holders, i+1, found)
				}
				if tried > 3000 || len(p.shares) > maxPool {
					t.Errorf("threshold %d: one share had %d keys tried, with %d kept", threshold, tried, len(p.shares))
				}
			}
			if p.Find(shares[0], "holder", threshold, right) == nil {
				t.Error("what was found is gone before Reset: a fault while the seal is opened would lose it")
			}
			p.Forget("stranger")
			p.Reset()
			if len(p.shares) != 0 || p.Find(shares[0], "holder", threshold, right) != nil {
				t.Error("the pool remembers after Reset")
			}
		}
	}
}
