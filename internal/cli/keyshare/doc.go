// Package keyshare reads key shares from a prompt, a pipe or a recovery kit, and the PGP keys that encrypt them.
package keyshare
