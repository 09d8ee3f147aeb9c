// Package compare sends the same requests and commands to Strongroom and to Vault, and reports what differs.
// Without Vault, its tests check Strongroom against recorded expectations. README.md describes the scenario files.
package compare
