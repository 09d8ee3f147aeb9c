package cli

// CustomMetadata holds the flags that change the custom metadata of a secret or namespace.
type CustomMetadata struct {
	Set    Pairs
	Remove List
}

// AddTo adds any changes to a request's body, and returns it.
func (m CustomMetadata) AddTo(body map[string]any) map[string]any {
	if len(m.Set) == 0 && len(m.Remove) == 0 {
		return body
	}

	custom := map[string]any{}
	for key, value := range m.Set {
		custom[key] = value
	}
	for _, key := range m.Remove {
		custom[key] = nil // null removes, in a merge patch
	}
	body["custom_metadata"] = custom
	return body
}
