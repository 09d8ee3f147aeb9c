package usertext

// DropTrailingCommas replaces each trailing comma in JSON with a space, which preserves lines and columns. It is for configuration and
// policies, where HCL's JSON parser allows such commas. It leaves strings and other mistakes unchanged.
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
