package commands

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m, Table) }
