package usertext

// DropTrailingCommas replaces each comma between a value and a closing bracket of JSON with a space, so lines and columns stay the same.
// It is for configuration and policies, where HCL's JSON parser allows such commas. Strings and all other mistakes are left as they are.
func DropTrailingCommas(text string) string {
	out := []byte(text)
	inString, afterValue, comma := false, false, -1
	for i := 0; i < len(out); i++ {
		switch c := out[i]; {
		case inString && c == '\\':
			i++
		case inString:
			inString = c != '"'
		case c == ' ' || c == '\t' || c == '\r' || c == '\n':
		case c == ',' && afterValue:
			comma, afterValue = i, false
		default:
			if comma >= 0 && (c == '}' || c == ']') {
				out[comma] = ' '
			}
			comma, inString, afterValue = -1, c == '"', c != '{' && c != '[' && c != ':' && c != ','
		}
	}
	return string(out)
}
