package settings

import (
	"fmt"
	"strings"
)

// CheckTemplate refuses go-sockaddr templates.
//
// Deprecated: The server now expands these templates.
func CheckTemplate(s string) error {
	if strings.Contains(s, "{{") {
		return fmt.Errorf("the template %q is not expanded: write the address itself, or set it through the environment", s)
	}
	return nil
}
