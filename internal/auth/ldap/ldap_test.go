package ldap

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// names are of people and groups, with all that filters and DNs give a meaning to.
func names() []string {
	return []string{"o'brien (ext) *", `smith, "jo" #1+=;<>\`, "#first", "josé", "名前", "a=b", "two words", "{{.UserDN}}", "ß"}
}

// Who asked and has gone keeps no connection.
func TestLoginEndsWithItsRequest(t *testing.T) {
	silent, _ := relay(t, "")
	c := fresh()
	c.URL = silent
	ctx, cancel := context.WithCancel(t.Context())
	d, err := c.connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	cancel()
	if _, err := d.as("cn=x", "y"); engine.KindOf(err) != engine.Upstream {
		t.Errorf("%v", err)
	}
}
