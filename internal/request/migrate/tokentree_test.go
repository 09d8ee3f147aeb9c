package migrate

import "testing"

// Damaged data can make a token its own ancestor. If that token were imported, every request that uses it would loop forever.
func TestTokensInACycleAreWithheld(t *testing.T) {
	for _, first := range []byte{1, 2, 3} {
		tree := tokenTree{{1}: {parent: tokenKey{2}}, {2}: {parent: tokenKey{1}}, {3}: {parent: tokenKey{2}}}
		tree.resolve(tree[tokenKey{first}])
		for key, n := range tree {
			if tree.resolve(n); n.state != tokenWithheld {
				t.Errorf("starting at %d, token %d has the state %d", first, key[0], n.state)
			}
		}
	}
}
