//go:build race && !release

package race

const skipsSlowTests = true
