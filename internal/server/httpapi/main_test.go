package httpapi_test

import (
	"flag"
	"os"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// TestMain runs as many tests at once as atOnce says, unless -parallel says otherwise.
func TestMain(m *testing.M) {
	testenv.Reset()
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", atOnce) // a number is never refused
	}
	os.Exit(m.Run())
}
