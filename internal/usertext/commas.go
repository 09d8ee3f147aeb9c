package usertext

// DropTrailingCommas replaces each trailing comma in JSON with a space, which preserves lines and columns. It is for configuration and
// policies, where HCL's JSON parser allows such commas. It leaves strings and other mistakes unchanged.
func DropTrailingCommas(text string) string {
	out := []byte(text)
	var inString, afterValue bool
	comma := -1 // the offset of a comma that only white space has followed

	for i := 0; i < len(out); i++ {
		c := out[i]
		if inString {
			if c == '\\' {
				i++ // an escaped quote does not end the string
			}
			inString = c != '"'
			continue
		}

		switch {
		case c == ' ' || c == '\t' || c == '\r' || c == '\n':
		case c == ',' && afterValue:
			comma = i
			afterValue = false
		default:
			isClosing := c == '}' || c == ']'
			if comma >= 0 && isClosing {
				out[comma] = ' '
			}
			comma = -1
			inString = c == '"'
			afterValue = c != '{' && c != '[' && c != ':' && c != ','
		}
	}
	return string(out)
}
