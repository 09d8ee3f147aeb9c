package database

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// volatileServer is a database that does not persist its users automatically.
type volatileServer interface {
	// Check reports what a restart or failover would lose. It fails if the settings are unusable for this database.
	Check(ctx context.Context) (dbms.Durability, error)
	// Save saves the users, if the server can.
	Save(ctx context.Context) error
	// MaySave reports whether the database has ever permitted this connection to save.
	MaySave() bool
}

func maySave(srv server) bool {
	v, ok := srv.(volatileServer)
	return ok && v.MaySave()
}

// requireSaving makes a denied save an error for the stored connection c from now on.
func requireSaving(ctx context.Context, req *engine.Request, c *connection) error {
	if !c.Redis.SaveOptional {
		return nil
	}

	stored, err := loadConnection(ctx, req.Storage, c.name)
	if err != nil {
		return err
	}
	if stored == nil {
		return nil
	}

	stored.Redis.SaveOptional = false
	return stored.save(req.Storage)
}

// probeSaving checks whether c may save. It runs before a user is created, because the creation cannot write to storage.
func (b *backend) probeSaving(ctx context.Context, req *engine.Request, c *connection) error {
	if !c.Redis.SaveOptional {
		return nil
	}

	allowed, err := engine.Once(req, "save", func() (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, operation)
		defer cancel()

		srv, _, err := b.server(ctx, c)
		if err != nil {
			return maySave(srv), err
		}
		if v, ok := srv.(volatileServer); ok {
			err = v.Save(ctx)
		}
		return maySave(srv), err
	})
	if err != nil {
		return err
	}
	if !allowed {
		return nil
	}
	return requireSaving(ctx, req, c)
}

// checkDurability does nothing unless c is a Redis connection. c may be nil.
func (b *backend) checkDurability(ctx context.Context, c *connection) (dbms.Durability, error) {
	if !isRedis(c) {
		return dbms.Durability{}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, operation)
	defer cancel()

	srv, _, err := b.server(ctx, c)
	if err != nil {
		return dbms.Durability{}, err
	}
	if v, ok := srv.(volatileServer); ok {
		return v.Check(ctx)
	}
	return dbms.Durability{}, nil
}

// warnOfDurability returns the warnings for a successful rotation, or nil.
func (b *backend) warnOfDurability(ctx context.Context, c *connection) *engine.Response {
	durability, err := b.checkDurability(ctx, c)
	if err != nil { // the rotation is already stored, so the request succeeds
		b.logger.Warn("could not check whether the database saves its users to disk", "connection", c.name, "error", err)
	}
	return warn(durability.Warnings)
}
