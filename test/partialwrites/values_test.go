package partialwrites

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// generate returns two values for a parameter. The first is not its documented default.
func generate(random *rand.Rand, name string, p parameter) []any {
	if p.Type == "boolean" {
		return []any{p.Default != true, p.Default == true}
	}

	if len(p.Enum) > 1 {
		others := slices.DeleteFunc(slices.Clone(p.Enum), func(s any) bool { return s == p.Default })
		first := others[len(others)-1]
		second := p.Enum[slices.IndexFunc(p.Enum, func(s any) bool { return s != first })]
		return []any{first, second}
	}

	n := 11 + random.IntN(40)
	return []any{nthValue(name, p, n), nthValue(name, p, n+1)}
}

func nthValue(name string, p parameter, n int) any {
	word := fmt.Sprint("v", n)
	if strings.Contains(name, "cidr") || strings.Contains(name, "ip_ranges") {
		word = fmt.Sprintf("127.%d.0.0/16", n)
	}

	switch {
	case p.Format == "duration" && strings.Contains(name, "max"):
		return fmt.Sprint(100+n, "h")
	case p.Format == "duration":
		return fmt.Sprint(n, "h")
	case p.Type == "integer":
		return n
	case p.Type == "array":
		return []any{word}
	case p.Type == "object":
		return fields{"key": word}
	}
	return word
}

var mockVariable = regexp.MustCompile(`\$(MOCK|PORT|GITHUB|OIDC|S3)|127\.0\.0\.1`)

// edgeValues returns null, an empty value, and one that is often invalid. It returns none for a field that names a mock,
// because the server could then use a default address or look for a cloud's credentials.
func edgeValues(usual any) []any {
	if mockVariable.MatchString(encode(usual)) {
		return nil
	}

	switch usual.(type) {
	case bool:
		return []any{nil}
	case int:
		return []any{nil, 0, -7}
	case []any:
		return []any{nil, []any{}, []any{"{{"}}
	case fields:
		return []any{nil, fields{}}
	}
	return []any{nil, "", "{{"}
}
