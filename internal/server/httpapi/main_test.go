package httpapi_test

import (
	"flag"
	"os"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// TestMain changes the defaults of -parallel and -run.
func TestMain(m *testing.M) {
	testenv.Reset()
	for name, value := range map[string]string{"test.parallel": atOnce, "test.run": defaultRun} {
		if err := flag.Set(name, value); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}
