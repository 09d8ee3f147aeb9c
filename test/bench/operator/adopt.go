package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// handover measures adopt and release. Each size has one namespace, which is the worst case for work that grows with its neighbours.
func (b *bench) handover(ctx context.Context) error {
	if err := b.stage.StartOperatorWithAppsRole(ctx); err != nil {
		return err
	}

	const warmUp, small, large = 10, 100, 1000
	commands := []string{"adopt", "adopt -apply", "release -apply"}
	took := map[int][]time.Duration{}
	for _, count := range []int{warmUp, small, large} {
		namespace := fmt.Sprint("adopt-", count)
		if err := b.createPlainSecrets(ctx, namespace, count); err != nil {
			return err
		}

		for _, command := range commands {
			duration, err := b.timePlugin(ctx, command+" -n "+namespace)
			if err != nil {
				return err
			}
			took[count] = append(took[count], duration)
		}
	}

	fmt.Fprintf(b.out, "| command | %d Secrets | %d Secrets | ratio |\n|---|---:|---:|---:|\n", small, large)
	for i, command := range commands {
		few, many := took[small][i].Seconds(), took[large][i].Seconds()
		fmt.Fprintf(b.out, "| `%s` | %.2f s | %.2f s | %.1f |\n", command, few, many, many/few)
	}
	return nil
}

func (b *bench) createPlainSecrets(ctx context.Context, namespace string, count int) error {
	if err := b.stage.Namespace(ctx, namespace); err != nil {
		return err
	}

	for i := range count {
		secret := &corev1.Secret{
			Namespace:  namespace,
			Name:       fmt.Sprint("app-", i),
			StringData: map[string]string{"password": rand.Text()},
		}
		if err := b.stage.Kube.Create(ctx, secret, client.FieldOwner("kubectl-create")); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) timePlugin(ctx context.Context, args string) (time.Duration, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(b.stage.Servers.BinDir, "strongroom"), strings.Fields("kubectl "+args)...)
	cmd.Env = []string{
		"KUBECONFIG=" + b.stage.Plane.Kubeconfig,
		"VAULT_CONTEXT=none",
		"VAULT_ADDR=" + b.stage.Root.Address(),
		"VAULT_TOKEN=" + b.stage.Root.Token(),
	}

	start := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w\n%s", args, err, out)
	}
	return time.Since(start), nil
}
