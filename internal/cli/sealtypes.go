package cli

// Seal types, as the API names them.
const (
	shamirSeal = "shamir"
	multiSeal  = "multiseal"
)
