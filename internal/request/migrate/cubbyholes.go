package migrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// cubbyholeMount is the old mount at cubbyhole/. Damaged data may lack it: no record is then below the result.
func (in *realm) cubbyholeMount() *oldMount {
	for _, m := range in.mounts {
		if m.kind() == "cubbyhole" {
			return m
		}
	}
	return &oldMount{}
}

// cubbyholes is the prefix of all old cubbyholes.
func (in *realm) cubbyholes() string { return in.cubbyholeMount().data(in) }

// cubbyholeOf is the prefix of a token's old cubbyhole.
func (in *realm) cubbyholeOf(t *storedToken) string {
	id := t.CubbyholeID
	if id == "" { // a token with a chosen ID, or from before Vault 1.0
		id = fmt.Sprintf("%x", sha1.Sum([]byte(in.cubbyholeMount().UUID+t.name)))
	}
	return in.cubbyholes() + id + "/"
}

// importCubbyhole imports the cubbyhole of old, or the response that it wraps, and notes that in t. It reports whether t is usable.
func (r holders) importCubbyhole(ctx context.Context, in *realm, w *writer, old *storedToken, t *token.Token) (bool, error) {
	below := in.cubbyholeOf(old)
	if t.Wraps {
		return r.importWrapped(ctx, in, w, below, t)
	}
	to, _ := in.table.Find("cubbyhole/")
	for key, err := range r.from.Names(below) {
		if err != nil {
			return false, err
		}
		value, err := r.from.Get(key)
		if err != nil {
			return false, err
		}
		t.Cubbyhole = true
		if err := w.do(ctx, func(tx *storage.Tx) error {
			tx.Put(mount.DataPrefix(to.UUID)+t.ID+"/"+strings.TrimPrefix(key, below), bytes.Clone(bytes.TrimSpace(value)))
			return nil
		}); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (r holders) importWrapped(ctx context.Context, in *realm, w *writer, below string, t *token.Token) (bool, error) {
	var wrapped struct {
		Response string
		Path     string `json:"creation_path"`
	}
	for _, name := range []string{"response", "wrapinfo"} {
		if _, err := r.json(below+name, &wrapped); err != nil {
			return false, err
		}
	}
	payload, err := gateway.Keep([]byte(wrapped.Response))
	if err != nil {
		r.report.Lose(in.path+"auth/token/accessors/"+t.Accessor, "the wrapping token is not imported: its response cannot be read. Wrap it again")
		return false, nil
	}
	t.Path = cmp.Or(wrapped.Path, t.Path) // they differ after a rewrap, and clients check the original
	return true, w.do(ctx, func(tx *storage.Tx) error {
		in.tokens.AdoptAnswer(tx, t, payload)
		return nil
	})
}
