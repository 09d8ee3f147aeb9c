package httpapi_test

import (
	"flag"
	"os"
	"strings"
	"testing"
)

// TestMain runs as many tests at once as atOnce says, unless -parallel says otherwise.
func TestMain(m *testing.M) {
	for _, entry := range os.Environ() { // the user's own settings must not reach the code under test
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "VAULT_") {
			os.Unsetenv(name)
		}
	}
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", atOnce) // a number is never refused
	}
	os.Exit(m.Run())
}
