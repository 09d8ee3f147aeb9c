package mountimport

import (
	"fmt"
	"strings"
)

// Withheld is the error that an Importer returns to keep its whole mount from being imported. The import then deletes what the
// Importer has written, lists the mount with Report.Alert, and continues with the next mount.
type Withheld struct{ Reason string }

func (w *Withheld) Error() string { return w.Reason }

// WithholdMount returns an error that makes the import skip the mount. Use it when a mount-wide restriction cannot be imported.
func WithholdMount(format string, args ...any) error {
	return &Withheld{Reason: fmt.Sprintf(format, args...)}
}

// UnknownParameters returns the reason for skipping an object that sets the named unsupported parameters.
func UnknownParameters(names []string) string {
	return fmt.Sprintf("not imported: the object has settings that this server does not support (%s), and they might restrict access. "+
		"Create the object again without the unsupported settings", strings.Join(names, ", "))
}
