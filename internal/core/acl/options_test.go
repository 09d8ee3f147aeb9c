package acl

import (
	"testing"

	"github.com/strongroom/strongroom/internal/core/policy"
)

// In old data, the options may have outlived their text.
func TestOptionsApplyOnlyToTheirText(t *testing.T) {
	stored := StoredOptions{policy.Options{Slashes: true}, "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"}
	if !stored.For("a").Slashes || stored.For("b").Slashes {
		t.Errorf("its own text has %+v, and another %+v", stored.For("a"), stored.For("b"))
	}
}
