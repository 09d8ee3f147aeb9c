package redis

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ParseRules returns the ACL rules in creation_statements: one JSON list, as in Vault, or plain rules.
// Without statements, a user may read all keys. Errors never quote a rule, which may contain a password.
func ParseRules(statements []string) ([]string, error) {
	if len(statements) == 0 {
		return []string{"~*", "+@read"}, nil
	}

	if slices.ContainsFunc(statements, func(s string) bool { return strings.HasPrefix(strings.TrimSpace(s), "[") }) {
		var list []string
		err := json.Unmarshal([]byte(statements[0]), &list)
		if err != nil || len(statements) > 1 {
			return nil, errors.New(`creation_statements must be one JSON list of ACL rules, such as ["~cache:*", "+@read"]`)
		}
		statements = list
	}

	rules := strings.Fields(strings.Join(statements, " ")) // the server joins the parts of a selector again
	for i, rule := range rules {
		switch bare := strings.ToLower(strings.Trim(rule, "()")); {
		case strings.ContainsFunc(rule, unicode.IsControl):
			return nil, fmt.Errorf("creation_statements: rule %d contains a control character", i+1)
		case bare == "nopass" || bare == "resetpass" || bare == "reset" || strings.IndexAny(bare, "><#!") == 0:
			return nil, fmt.Errorf("creation_statements: remove rule %d, because it changes passwords. "+
				"Each user has one password, which this server generates", i+1)
		}
	}
	return rules, nil
}
