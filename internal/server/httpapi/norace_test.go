//go:build !race

package httpapi_test

// atOnce is how many tests run at once: they wait for elections and timeouts, and hardly use a processor.
const atOnce = "8"

// defaultRun selects all tests.
const defaultRun = ""
