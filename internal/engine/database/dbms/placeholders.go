package dbms

import (
	"fmt"
	"strings"
)

// maxFilled limits the bytes substituted into one connection URL, or one list of statements.
const maxFilled = 4 << 20

// CheckPlaceholders fails if filling in the name and the password could make templates too long.
func (v Values) CheckPlaceholders(templates ...string) error {
	count := 0
	for _, template := range templates {
		count += strings.Count(template, "{{")
	}

	if count*max(len(v.Name), len(v.Password)) > maxFilled {
		text := fmt.Sprintf("the placeholders expand to more than %d MiB: use fewer of them, or a shorter name and password", maxFilled>>20)
		return &Failure{NotStarted: true, Text: text}
	}
	return nil
}
