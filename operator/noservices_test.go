//go:build !integration

package operator_test

import (
	"testing"
)

// The subtests that need a service are in services_test.go.

func runEngineServiceSubtests(*testing.T, *world, *realServer) {}

func runStaticRolesSubtest(*testing.T, *world, *realServer) {}

func runOldFinalizersRevokeSubtest(*testing.T, *world, *realServer) {}

func runConfigServiceSubtests(*testing.T, configWorld) {}
