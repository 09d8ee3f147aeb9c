package kv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// expiryPrefix: e/<path> holds rotate_after and expires_at.
const expiryPrefix = "e/"

// expiry says when a secret is due. It is only reported, and never blocks a read.
type expiry struct {
	// Created keeps a new secret from inheriting this record. In old data, it may have outlived its secret.
	Created     stamp         `json:"created_time"`
	RotateAfter time.Duration `json:"rotate_after,omitempty"`
	ExpiresAt   time.Time     `json:"expires_at,omitzero"`

	hasInvalidDate bool // set by applyCustom
}

func (s *secret) loadExpiry(ctx context.Context) (expiry, error) {
	var e expiry
	if _, err := storage.GetJSON(ctx, s.view, expiryPrefix+s.path, &e); err != nil {
		return expiry{}, err
	}
	if int64(e.Created) != s.created {
		return expiry{}, nil
	}
	return e, nil
}

// saveExpiry needs the creation time, so a new secret must be saved first.
func (s *secret) saveExpiry(e expiry) error {
	if e.RotateAfter == 0 && e.ExpiresAt.IsZero() {
		s.view.Delete(expiryPrefix + s.path)
		return nil
	}
	e.Created = stamp(s.created)
	return storage.PutJSON(s.view, expiryPrefix+s.path, e)
}

// updateExpiry stores the settings present in d. An empty string clears a setting.
func (s *secret) updateExpiry(ctx context.Context, d engine.Data) error {
	if !d.Has("rotate_after") && !d.Has("expires_at") {
		return nil
	}

	e, err := s.loadExpiry(ctx)
	if err != nil {
		return err
	}

	if d.Has("rotate_after") {
		e.RotateAfter = d.Duration("rotate_after")
	}
	if d.Has("expires_at") {
		e.ExpiresAt, err = parseExpiresAt(d.String("expires_at"))
		if err != nil {
			return engine.Invalidf(`invalid value for field "expires_at": %v`, err)
		}
	}

	return s.saveExpiry(e)
}

// parseExpiresAt returns the zero time for an empty string. A date means the start of that day in UTC.
func parseExpiresAt(value string) (time.Time, error) {
	value = strings.TrimSpace(value)
	if value == "" {
		return time.Time{}, nil
	}

	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		t, err := time.Parse(layout, value)
		if err != nil {
			continue
		}
		if t.Unix() >= 0 && t.UTC().Year() <= 9999 {
			return t.UTC().Truncate(time.Second), nil
		}
	}
	return time.Time{}, errors.New("use a date such as 2030-01-31, or a time such as 2030-01-31T12:00:00Z")
}

// applyCustom fills unset settings from the custom metadata, and describes the values that it cannot parse.
func (e *expiry) applyCustom(encoded []byte) (problems []string) {
	if len(encoded) == 0 {
		return nil
	}
	var custom map[string]string
	if err := json.Unmarshal(encoded, &custom); err != nil {
		return nil
	}

	var err error
	if e.RotateAfter == 0 {
		e.RotateAfter, err = engine.ParseDuration(custom["rotate_after"])
		if err != nil {
			problems = append(problems,
				fmt.Sprintf("custom_metadata has rotate_after=%q: use a duration such as 90d", custom["rotate_after"]))
		}
	}

	if e.ExpiresAt.IsZero() {
		e.ExpiresAt, err = parseExpiresAt(custom["expires_at"])
		if err != nil {
			e.hasInvalidDate = true
			problems = append(problems, fmt.Sprintf("custom_metadata has expires_at=%q: %v", custom["expires_at"], err))
		}
	}
	return problems
}

// addOptionalMetadata adds last_read, rotate_after and expires_at to a JSON object, if they are set.
func (s *secret) addOptionalMetadata(ctx context.Context, object []byte) ([]byte, error) {
	e, err := s.loadExpiry(ctx)
	if err != nil {
		return nil, err
	}
	u, err := loadUsage(ctx, s.view, s.path)
	if err != nil {
		return nil, err
	}

	b := object[:len(object)-1] // without the closing brace
	if u.LastRead != 0 {
		b = fmt.Appendf(b, `,"last_read":"%s"`, u.LastRead)
	}
	if e.RotateAfter != 0 {
		b = fmt.Appendf(b, `,"rotate_after":"%s"`, e.RotateAfter)
	}
	if !e.ExpiresAt.IsZero() {
		b = fmt.Appendf(b, `,"expires_at":"%s"`, e.ExpiresAt.Format(time.RFC3339))
	}
	return append(b, '}'), nil
}
