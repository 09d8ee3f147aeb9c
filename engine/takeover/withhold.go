package takeover

import (
	"fmt"
	"strings"
)

// Withheld is the error that an Importer returns to withhold its whole mount. The import deletes what the Importer has written,
// reports a dangerous loss and continues.
type Withheld struct{ Reason string }

func (w *Withheld) Error() string { return w.Reason }

// WithholdMount returns a *Withheld. Use it when a restriction on the whole mount cannot be imported.
func WithholdMount(format string, args ...any) error {
	return &Withheld{Reason: fmt.Sprintf(format, args...)}
}

// UnknownParameters returns the reason for withholding an object that sets these unsupported parameters.
func UnknownParameters(names []string) string {
	return fmt.Sprintf("not imported: it sets %s, which this server does not support and which may restrict access. Create the object again without the unsupported settings", strings.Join(names, ", "))
}
