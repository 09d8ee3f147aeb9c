package kv

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// KeyNames returns the names of a secret's keys, including nested ones. A missing or deleted secret has none.
// This is not a read of the secret. req has only Storage, Mount and Namespace.
func (plain) KeyNames(ctx context.Context, req *engine.Request, path string) ([]string, error) {
	s, err := openPath(ctx, req, path)
	if err != nil {
		return nil, err
	}

	current, ok := s.version(s.current)
	if !ok || !current.readable(time.Now().UnixNano()) {
		return nil, nil
	}

	// A write accepts duplicate names and unpaired surrogates.
	decoder := jsontext.NewDecoder(bytes.NewReader(s.data), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	names, err := appendKeyNames(nil, decoder)
	if err != nil {
		return nil, errCorrupt // the decoder's error could quote a value
	}
	return names, nil
}

// KeyNames is the same as in version 1.
func (versioned) KeyNames(ctx context.Context, req *engine.Request, path string) ([]string, error) {
	return plain{}.KeyNames(ctx, req, path)
}

// appendKeyNames consumes one JSON value. Like subkeys, it treats an array as a value, and does not look inside.
func appendKeyNames(names []string, decoder *jsontext.Decoder) ([]string, error) {
	if decoder.PeekKind() != '{' {
		return names, decoder.SkipValue()
	}
	if _, err := decoder.ReadToken(); err != nil {
		return nil, err
	}

	for {
		token, err := decoder.ReadToken()
		if err != nil {
			return nil, err
		}
		if token.Kind() == '}' {
			return names, nil
		}

		names, err = appendKeyNames(append(names, token.String()), decoder)
		if err != nil {
			return nil, err
		}
	}
}
