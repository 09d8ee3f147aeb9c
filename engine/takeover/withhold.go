package takeover

import (
	"fmt"
	"strings"
)

// Withheld is the error with which an Importer withholds its whole mount.
// The import deletes what the Importer has written, reports a dangerous loss and continues.
type Withheld struct{ Reason string }

func (w *Withheld) Error() string { return w.Reason }

// WithholdMount returns a *Withheld. Use it when a restriction on the whole mount cannot be imported.
func WithholdMount(format string, args ...any) error {
	return &Withheld{Reason: fmt.Sprintf(format, args...)}
}

// UnknownParameters is the reason for withholding an object that sets these parameters (see Record.Fill).
func UnknownParameters(names []string) string {
	return fmt.Sprintf("not imported: it sets %s, which this server does not support and which may restrict access. Create it again without the unsupported settings", strings.Join(names, ", "))
}
