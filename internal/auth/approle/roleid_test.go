package approle

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
)

func TestRoleIDWithoutAFoldedKeyIsProtected(t *testing.T) {
	for stored, similar := range map[string]string{"Build": "build", "BUILD": "Build", "build ": "build"} {
		f := mount(t)
		f.must(engine.Create, "role/old", object{"role_id": stored})
		if err := f.Committer().Commit(t.Context(), func(ctx context.Context, req *engine.Request) error {
			key, err := f.Engine.(*Method).key.get(ctx, req)
			req.Storage.Delete(roleIDKeys(key, stored)[1]) // an old role has only the first
			return err
		}); err != nil {
			t.Fatal(err)
		}
		f.Mounted = enginetest.New(t, f.Store, "auth/approle/", Factory, nil) // the upgrade

		f.fails(engine.Create, "role/new", object{"role_id": similar}, "already in use")
		f.must(engine.Update, "role/old/role-id", object{"role_id": "other"})
		f.must(engine.Create, "role/new", object{"role_id": similar})
	}
}
