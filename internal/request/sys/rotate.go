package sys

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// Paths of the RekeyBackup records, inside the barrier.
const (
	BarrierBackupPath  = "core/unseal-keys-backup"
	RecoveryBackupPath = "core/recovery-keys-backup"
)

// RekeyBackup holds the encrypted shares from a rekey with -backup.
type RekeyBackup struct {
	Nonce   string              `json:"nonce"`
	Keys    map[string][]string `json:"keys"`        // by fingerprint, in hexadecimal
	KeysB64 map[string][]string `json:"keys_base64"` // by fingerprint
}

// Keyring manages the barrier's encryption keys.
type Keyring interface {
	// KeyTerm returns the active key's term and install time (RFC 3339).
	KeyTerm() (term uint32, installed string)
	// Encryptions returns how many values the active key has encrypted.
	Encryptions(ctx context.Context) (uint64, error)
	Rotate(ctx context.Context) error
	RotatePolicy(ctx context.Context) (barrier.RotatePolicy, error)
	PutRotatePolicy(ctx context.Context, p barrier.RotatePolicy) error
	// TendKey is a lease.Job that counts encryptions, and rotates the key when it is due.
	TendKey(ctx context.Context) (int, error)
}

type rotateRoutes struct{ keys Keyring }

func (r rotateRoutes) routes() []engine.Route {
	rotate := func(ctx context.Context, _ *engine.Request) (*engine.Response, error) { return nil, r.keys.Rotate(ctx) }
	routes := []engine.Route{
		{Path: "key-status", Help: "Read the status of the active encryption key.", Answers: engine.Answers{engine.Read: engine.TopLevel{Data: keyStatus{}}}, Read: r.keyStatus},
		{Path: "rotate", Help: "Rotate the encryption key. New writes use the new key.", Answers: engine.Answers{engine.Update: engine.Nothing{}}, Sudo: true, External: true, Write: rotate},
		{Path: "rotate/keyring", Help: "Rotate the encryption key. New writes use the new key.", Answers: engine.Answers{engine.Update: engine.Nothing{}}, Sudo: true, External: true, Write: rotate},
	}
	for _, path := range []string{"rotate/config", "rotate/keyring/config"} {
		routes = append(routes, engine.Route{Path: path, Help: "Configure automatic rotation of the encryption key.", Fields: param.Fields[rotateInput](), External: true,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: rotateConfig{}}, engine.Update: engine.Nothing{}},
			Read:    r.readRotateConfig, Write: r.writeRotateConfig})
	}
	for path, stored := range map[string]string{"rekey/backup": BarrierBackupPath, "rekey/recovery-key-backup": RecoveryBackupPath, "rekey-recovery-key/backup": RecoveryBackupPath} {
		routes = append(routes, engine.Route{Path: path, Help: "Read or delete the backup of the PGP-encrypted key shares from the last rekey.", Sudo: true,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: RekeyBackup{}}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(readBackup(stored)), Delete: call.Handle(deleteBackup(stored))})
	}
	return routes
}

type keyStatus struct {
	Term        uint32 `json:"term"`
	InstallTime string `json:"install_time"`
	Encryptions uint64 `json:"encryptions"`
}

type rotateConfig struct {
	MaxOperations uint64 `json:"max_operations"`
	Interval      any    `json:"interval" help:"Age at which the key is rotated, such as \"48h0m0s\". The value is the number 0 if rotation by age is disabled."`
	Enabled       bool   `json:"enabled"`
}

type rotateInput struct {
	MaxOperations int64         `param:"max_operations" help:"Number of encryptions after which the key is rotated. The allowed range is 1,000,000 to 3,865,470,566."`
	Interval      time.Duration `param:"interval" help:"Age at which the key is rotated. It must be at least 24h, or 0 to disable rotation by age."`
	Enabled       bool          `param:"enabled" default:"true" help:"Whether the key is rotated automatically."`
}

func (r rotateRoutes) keyStatus(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	term, installed := r.keys.KeyTerm()
	n, err := r.keys.Encryptions(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"term": term, "install_time": installed, "encryptions": n}}, nil
}

func (r rotateRoutes) readRotateConfig(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	p, err := r.keys.RotatePolicy(ctx)
	if err != nil {
		return nil, err
	}
	var interval any = 0
	if p.Interval > 0 {
		interval = p.Interval.String()
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"max_operations": p.MaxOperations, "interval": interval, "enabled": p.Enabled}}, nil
}

func (r rotateRoutes) writeRotateConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	p, err := r.keys.RotatePolicy(ctx)
	if err != nil {
		return nil, err
	}
	in := rotateInput{int64(p.MaxOperations), p.Interval, p.Enabled}
	if err := param.Update(req.Data, &in); err != nil {
		return nil, err
	}
	p = barrier.RotatePolicy{MaxOperations: uint64(max(0, in.MaxOperations)), Interval: in.Interval, Enabled: in.Enabled}
	if err := p.Validate(); err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	return nil, r.keys.PutRotatePolicy(ctx, p)
}

func readBackup(path string) call.Handler {
	return func(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
		var b RekeyBackup
		ok, err := storage.GetJSON(ctx, c.Tx, path, &b)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, engine.Invalidf("no backed-up keys found: key shares are backed up only if you rekey with PGP keys and -backup")
		}
		return &engine.Response{TopLevel: true, Data: map[string]any{"nonce": b.Nonce, "keys": b.Keys, "keys_base64": b.KeysB64}}, nil
	}
}

func deleteBackup(path string) call.Handler {
	return func(_ context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
		c.Tx.Delete(path)
		return nil, nil
	}
}
