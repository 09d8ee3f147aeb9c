// Package kv has the `kv` commands, for both versions of the engine.
package kv
