package doctor

import "fmt"

func (f Facts) checkAccess(c *Check) {
	c.Summary = fmt.Sprintf("You can generate a root token with %s.", f.Keys.shares())
	switch _, sealWorks := f.findSeal(Seal.unseals); {
	case f.Keys.Discarded && sealWorks:
		c.Summary = "Nobody has recovery keys, but emergency_token_file can issue a root token."
	case f.Keys.Discarded:
		c.add(f.withoutSeal(), "no_way_in", sealsStatus+"  # repair the seal, then:\nvault operator rekey -init -first -target=recovery",
			"Nobody has recovery keys, and no node has a working seal for emergency_token_file")
	case f.Keys.MaybeDiscarded:
		c.add(Unknown, "key_holders_unknown", "vault operator rekey -init -target=recovery -key-shares=5 -key-threshold=3  # without the key: vault operator export",
			"If the cluster initialized itself under an earlier release, nobody has its only recovery key")
	}
	for _, name := range f.UnreadablePolicies {
		c.add(Warning, "unreadable_policy", "vault policy review\nvault policy write "+quote(name)+" <FILE>", "The policy %q cannot be parsed completely, which may lock out its users", name)
	}
}
