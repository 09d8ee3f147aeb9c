package ldap

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// RotationStatus implements engine.Rotator. A mount has only one directory, so the status names no system.
func (b *backend) RotationStatus(ctx context.Context, req *engine.Request, id string) (*engine.RotationStatus, error) {
	if strings.HasPrefix(id, rotation.WatchPrefix) {
		return &engine.RotationStatus{}, nil
	}

	if id == rootWork {
		c, err := loadConfig(ctx, req)
		if err != nil {
			return nil, err
		}
		if c == nil {
			return nil, nil
		}
		return &engine.RotationStatus{Failed: c.Root.Tries > 0}, nil
	}

	r, err := loadRole(ctx, req, strings.TrimPrefix(id, rolePrefix))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, nil
	}
	return &engine.RotationStatus{Failed: r.Tries > 0}, nil
}
