package engine

import (
	"fmt"
	"io"
)

// Secret is a string that fmt redacts with any verb. JSON encodes it unchanged, because it must be stored.
type Secret string

// Format implements fmt.Formatter.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "[secret]") }
