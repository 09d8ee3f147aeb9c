package importexport_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cli/commands"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m, commands.Table) }
