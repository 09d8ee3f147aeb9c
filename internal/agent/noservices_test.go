//go:build !integration

package agent_test

import (
	"testing"
)

// The subtests that need a service are in services_test.go.

func runServiceSubtests(*testing.T, *testEnv) {}
