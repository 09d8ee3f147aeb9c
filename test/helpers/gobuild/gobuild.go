// Package gobuild has the settings with which tests compile Go code.
package gobuild

import "strings"

// Flags is GOFLAGS for all builds, so that they share Go's cache. The Makefile has the same value.
// Our binaries are linked without debug information. Omitting it in the compiler, and collecting its garbage
// less often, saves a tenth of the CPU time for small packages, and a third for large ones.
const Flags = "-trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'"

// Env returns the variables for a go command, with additional flags.
func Env(flags ...string) []string {
	return []string{"CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=" + Flags + " " + strings.Join(flags, " ")}
}

// NoInlining returns flags for [Env] that compile the packages below each prefix a quarter faster, to slower code.
// Such packages, and their importers, are not shared with other builds.
func NoInlining(prefixes ...string) (flags []string) {
	for _, prefix := range prefixes {
		flags = append(flags, "'-gcflags="+prefix+"/...=-l -dwarf=false'")
	}
	return flags
}

// ThirdParty returns the prefixes of most modules, for a binary that shares no versions with the product.
func ThirdParty() []string {
	return []string{"github.com", "k8s.io", "sigs.k8s.io", "google.golang.org", "cloud.google.com"}
}
