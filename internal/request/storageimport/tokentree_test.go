package storageimport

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

func TestExportedTokensInACycleAreDropped(t *testing.T) {
	p := &exportImporter{parents: map[string]string{"a.ns": "", "b.ns": "a.ns", "c.ns": "b.ns"}}
	if p.isTokenDropped("c", "ns") {
		t.Error("a token that descends from all other tokens is dropped")
	}

	p.parents["a.ns"] = "b.ns"
	for _, id := range []string{"a", "b", "c"} {
		if !p.isTokenDropped(id, "ns") {
			t.Errorf("token %s is imported", id)
		}
	}
}
