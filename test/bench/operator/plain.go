package main

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// writers is how many plain Secrets are written at a time: as many as the operator works on.
const writers = 16

// plain writes as many Secrets as the operator had to, with nothing else to do: what the API server itself takes.
func (b *bench) plain(ctx context.Context) error {
	fmt.Fprintln(b.log, "bench: writing plain Secrets")
	used, err := work()
	if err != nil {
		return err
	}
	began := time.Now()
	if err := each(ctx, b.secrets, writers, func(ctx context.Context, i int) error {
		return b.stage.Kube.Create(ctx, &corev1.Secret{
			Namespace: b.namespace(i),
			Name:      "plain-" + b.name(i),
			Data:      map[string][]byte{"username": []byte("app"), "password": fmt.Appendf(nil, "first-%d", i)},
		})
	}); err != nil {
		return err
	}
	const what = "as many plain Secrets, written"
	b.row(what, time.Since(began).Round(100*time.Millisecond).String(), "")
	return b.cost(what, used)
}
