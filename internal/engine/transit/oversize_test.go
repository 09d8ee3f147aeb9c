package transit

import (
	"errors"
	"math/big"
	"testing"
)

// Any other error comes from crypto/rsa, which has then already computed with the numbers.
func TestRestoreChecksRSASizesFirst(t *testing.T) {
	small, large := big.NewInt(3), new(big.Int).SetBit(big.NewInt(1), 4096, 1)

	for name, private := range map[string]*rsaPrivate{
		"modulus":      {large, 65537, small, []*big.Int{small, small}},
		"exponent":     {small, 65537, large, []*big.Int{small, small}},
		"first prime":  {small, 65537, small, []*big.Int{large, small}},
		"second prime": {small, 65537, small, []*big.Int{small, large}},
	} {
		if _, err := (&entry{RSA: private}).version(rsa4096, 0); !errors.Is(err, errKind) {
			t.Errorf("a large %s: %v", name, err)
		}
	}
}
