package cli

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }
