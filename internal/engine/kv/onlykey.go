package kv

import (
	"encoding/json"

	"github.com/strongroom/strongroom/internal/engine"
)

// onlyKeyField has the type Any, because version 1 must accept any value under this name in a secret.
func onlyKeyField() engine.Field {
	return engine.Field{Name: "only_key", Type: engine.Any, Help: "For a read, return only this key of the secret, as when you wrap the response for someone else."}
}

// selectKey reduces data to the key that a read asks for, if any.
func selectKey(req *engine.Request, data []byte) ([]byte, error) {
	if !req.Data.Has("only_key") {
		return data, nil
	}

	var values map[string]json.RawMessage
	if err := json.Unmarshal(data, &values); err != nil {
		return nil, errCorrupt
	}

	key := text(req.Data, "only_key")
	value, ok := values[key]
	if !ok {
		return nil, engine.Invalidf("the secret has no key %q: check only_key", key)
	}
	return encodeJSON(map[string]json.RawMessage{key: value})
}
