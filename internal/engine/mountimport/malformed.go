package mountimport

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/engine"
)

// Malformed returns the error for a stored record that cannot be parsed. If an Importer returns this error, its whole mount is skipped.
func Malformed(what string, args ...any) error {
	return engine.Invalidf("%s is malformed", fmt.Sprintf(what, args...))
}
