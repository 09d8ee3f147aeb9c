package database

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// LeaseSystem returns the name of the lease's connection. It implements engine.MultiSystem.
func (*backend) LeaseSystem(revoke []byte) string {
	var l lent
	_ = json.Unmarshal(revoke, &l) // Revoke reports a malformed lease
	return l.Connection
}

// RotationStatus implements engine.Rotator.
func (*backend) RotationStatus(ctx context.Context, req *engine.Request, id string) (*engine.RotationStatus, error) {
	id, isWatch := strings.CutPrefix(id, rotation.WatchPrefix)
	if name, ok := strings.CutPrefix(id, rootWork); ok {
		c, err := loadConnection(ctx, req.Storage, name)
		if err != nil {
			return nil, err
		}
		if c == nil {
			return nil, nil
		}
		return &engine.RotationStatus{System: name, Failed: !isWatch && c.Root.Tries > 0}, nil
	}

	s, err := loadStatic(ctx, req.Storage, strings.TrimPrefix(id, staticWork))
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, nil
	}
	return &engine.RotationStatus{System: s.Connection, Failed: !isWatch && s.Tries > 0}, nil
}
