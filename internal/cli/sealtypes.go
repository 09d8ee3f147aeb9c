package cli

// Types of seals, as the API names them.
const (
	shamirSeal = "shamir"
	multiSeal  = "multiseal"
)
