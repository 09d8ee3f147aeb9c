// Package mergepatch implements JSON merge patch for the KV engine, and for the CLI when it patches a secret itself.
package mergepatch

// Apply applies a patch to a decoded JSON value (RFC 7396, section 2). It may modify target.
func Apply(target, patch any) any {
	changes, ok := patch.(map[string]any)
	if !ok {
		return patch
	}

	object, ok := target.(map[string]any)
	if !ok {
		object = make(map[string]any, len(changes))
	}

	for name, value := range changes {
		if value == nil {
			delete(object, name)
		} else {
			object[name] = Apply(object[name], value)
		}
	}
	return object
}
