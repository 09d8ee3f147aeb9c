package cli

import "testing"

func TestMain(m *testing.M) { Main(m, Commands) }
