package storageimport

import "time"

// tokenState says what the import does with a token from the old server. Higher values are more restrictive, and a child's state is
// never lower than its parent's.
type tokenState uint8

const (
	tokenImported tokenState = iota
	tokenWithheld            // valid on the old server, but not imported
	tokenRevoked             // expired, or it or its auth method was being removed
)

// tokenKey identifies an old token in less memory than its ID.
type tokenKey [16]byte

// tokenNode holds only what is needed to import a token's children and leases.
type tokenNode struct {
	ns          *oldNamespace
	parent      tokenKey // zero for an orphan
	expires     int64    // Unix seconds, or 0 for never; the resolve method lowers it if an ancestor expires earlier
	state       tokenState
	hasChildren bool
	visiting    bool
	resolved    bool
}

// tokenTree holds the tokens of all namespaces, because a parent may come later in the snapshot or be in another namespace.
type tokenTree map[tokenKey]*tokenNode

func (r *source) tokenKey(raw string) (key tokenKey) {
	if raw != "" {
		copy(key[:], r.namespaces[0].tokens.IDOf(raw))
	}
	return key
}

func (r *source) readTokenTree() error {
	if r.tokenTree != nil {
		return nil
	}

	tree := tokenTree{}
	now := time.Now()
	for _, ns := range r.namespaces {
		err := r.eachToken(ns, func(t *storedToken) error {
			n := &tokenNode{ns: ns, parent: r.tokenKey(t.Parent), expires: unixOrZero(t.lease.Expires)}
			switch {
			case t.revoked(now):
				n.state = tokenRevoked
			case !t.isWrappingToken() && ns.tokenWithholdReason(t.Path) != "":
				n.state = tokenRevoked
			case ns.isMovedRoot, len(t.unknown) > 0:
				n.state = tokenWithheld
			}
			tree[r.tokenKey(t.ID)] = n
			return nil
		})
		if err != nil {
			return err
		}
	}

	for _, n := range tree {
		tree.resolve(n)
	}
	r.tokenTree = tree
	return nil
}

// resolve gives n the strictest state and the earliest expiry among n and its ancestors.
func (tree tokenTree) resolve(n *tokenNode) {
	if n.resolved {
		return
	}
	if n.visiting { // the token is its own ancestor, so lookups would loop forever
		n.state = max(n.state, tokenWithheld)
		return
	}

	n.visiting = true
	if parent := tree[n.parent]; parent == nil {
		n.parent = tokenKey{} // Vault accepts a token whose parent is missing, and its tidy operation makes that token an orphan
	} else {
		tree.resolve(parent)
		n.state = max(n.state, parent.state)
		n.expires = stricterLimit(n.expires, parent.expires)
		parent.hasChildren = true
	}
	n.resolved = true
}
