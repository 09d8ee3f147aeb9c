package cli

// customMetadata holds the flags that change the custom metadata of a secret or namespace.
type customMetadata struct {
	set    pairs
	remove list
}

// addTo adds any changes to a request's body, and returns it.
func (m customMetadata) addTo(body map[string]any) map[string]any {
	if len(m.set) == 0 && len(m.remove) == 0 {
		return body
	}

	custom := map[string]any{}
	for key, value := range m.set {
		custom[key] = value
	}
	for _, key := range m.remove {
		custom[key] = nil // null removes, in a merge patch
	}
	body["custom_metadata"] = custom
	return body
}
