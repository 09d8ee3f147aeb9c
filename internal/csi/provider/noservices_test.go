//go:build !integration

package provider

import (
	"testing"
)

// The subtests that need a service are in services_test.go.

func runServiceSubtests(*testing.T, *testEnv) {}
