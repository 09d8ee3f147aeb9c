//go:build services

package ldap

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

func TestRotationStatus(t *testing.T) {
	f := newFixture(t)
	f.write("static-role/bob", byDN(bob))
	failed := func(id string) (failed bool) {
		f.check(f.Committer().Commit(t.Context(), func(ctx context.Context, req *engine.Request) error {
			status, err := f.Engine.(engine.Rotator).RotationStatus(ctx, req, id)
			failed = status != nil && status.Failed
			return err
		}))
		return failed
	}
	if failed("static/bob") || failed("static/none") || failed(rootWork) {
		t.Error("a rotation is reported as failed before any attempt")
	}
	f.write("config", object{"password_policy": "missing"})
	f.workEarly("bob")
	if !failed("static/bob") {
		t.Error("the failed rotation is not reported")
	}
	f.write("config", object{"password_policy": ""})
	f.workEarly("bob")
	if failed("static/bob") {
		t.Error("the rotation is still reported after it succeeded")
	}
}
