package kv

import (
	"context"
	"iter"

	"github.com/strongroom/strongroom/internal/engine"
)

// SecretNames implements engine.SecretLister.
func (plain) SecretNames(ctx context.Context, req *engine.Request, prefix string) iter.Seq2[string, error] {
	return req.Storage.View(secretPrefix).Keys(ctx, prefix, "")
}

// SecretNames implements engine.SecretLister.
func (versioned) SecretNames(ctx context.Context, req *engine.Request, prefix string) iter.Seq2[string, error] {
	return plain{}.SecretNames(ctx, req, prefix)
}
