// Package agent compares `vault agent` and `vault proxy` with Vault's. Each case has a configuration, steps, and the files,
// modes, commands and exit code that must result.
//
// The cases always run with this project's binary. If COMPARE_VAULT names Vault's binary, they also run with that one.
// Both talk to a Strongroom server. A case that differs on purpose has the reason, and Vault's result.
package agent
