package vaultsecret

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/source"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// A generated value reaches the target only by being read back from the server, and every write is a check-and-set. So after a crash, a
// lost response or a race, all clients converge on the stored value. once.go decides whether a value may be generated at all.

// maxWrites bounds the rounds of reading and writing in one sync.
const maxWrites = 5

// generator reads the sources of one resource for one sync, and generates their missing keys first.
type generator struct {
	*Kind
	login   vaultclient.Login
	vs      *v1beta1.VaultSecret
	held    syncer.Held
	secrets []*generatedSecret
}

// generatedSecret is a KV secret with keys to generate. It must not be logged.
type generatedSecret struct {
	kv       source.KV
	policies map[string]string // by key
	latest   *source.Version
	added    map[string]string // new values that are not written yet
}

func (s *generatedSecret) keys() []string { return slices.Sorted(maps.Keys(s.policies)) }

func (s *generatedSecret) missingKeys() []string { return slices.DeleteFunc(s.keys(), s.latest.Has) }

func generatingParts(vs *v1beta1.VaultSecret) []v1beta1.VaultSecretPart {
	var parts []v1beta1.VaultSecretPart
	if one := vs.Spec.Source; one != nil && len(one.Generate) > 0 {
		parts = append(parts, v1beta1.VaultSecretPart{KV: &one.KV, Generate: one.Generate})
	}
	for _, part := range vs.Spec.Sources {
		if len(part.Generate) > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}

// parseGenerate groups the keys to generate by secret. Errors are Problems: InvalidSpec.
func parseGenerate(vs *v1beta1.VaultSecret) ([]*generatedSecret, error) {
	var secrets []*generatedSecret
	for _, part := range generatingParts(vs) {
		if part.KV == nil {
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"generate works only with a kv source, not with a find or path source")
		}

		kv, err := source.ParseKV(*part.KV)
		if err != nil {
			return nil, err
		}
		switch {
		case kv.Version == 1:
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"generate needs check-and-set, which KV version 1 lacks: use a version 2 engine for %s", kv.Path)
		case strings.Contains(kv.Path, "?version="):
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"generate works only on the latest version: remove ?version= from kv.path %q", kv.Path)
		}

		i := slices.IndexFunc(secrets, func(s *generatedSecret) bool { return s.kv.Path == kv.Path })
		if i < 0 {
			i = len(secrets)
			secrets = append(secrets, &generatedSecret{kv: kv, policies: map[string]string{}})
		}

		for _, each := range part.Generate {
			if other, ok := secrets[i].policies[each.Key]; ok && other != each.PasswordPolicy {
				return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
					"the generate list has two different password policies, %q and %q, for key %q of %s: use only one",
					other, each.PasswordPolicy, each.Key, kv.Path)
			}
			secrets[i].policies[each.Key] = each.PasswordPolicy
		}
	}
	return secrets, nil
}

// read returns the data of all sources. Errors are Problems, or from the API server.
func (g *generator) read(ctx context.Context) (*gathered, error) {
	var err error
	g.secrets, err = parseGenerate(g.vs)
	if err != nil {
		return nil, err
	}

	for round := 0; ; round++ {
		incomplete, err := g.readLatest(ctx)
		if err != nil {
			return nil, err
		}

		switch {
		case len(incomplete) == 0:
			if err := g.checkTarget(ctx); err != nil {
				return nil, err
			}
			return g.gather(ctx, g.login, g.vs, g.previewSecrets())
		case round == maxWrites:
			return nil, condition.Problemf(v1beta1.ReasonThrottled,
				"another writer changed %s each time the operator tried to add generated keys; retrying shortly", incomplete[0].latest.Name)
		}

		if err := g.generateMissingKeys(ctx, incomplete); err != nil {
			return nil, err
		}
	}
}

// readLatest reads every secret, and returns those that lack a key.
func (g *generator) readLatest(ctx context.Context) (incomplete []*generatedSecret, err error) {
	for _, s := range g.secrets {
		s.latest, err = g.Source.ReadVersion(ctx, g.login, s.kv, 0)
		if err != nil {
			return nil, err
		}
		s.added = nil
		if len(s.missingKeys()) > 0 {
			incomplete = append(incomplete, s)
		}
	}
	return incomplete, nil
}

// generateMissingKeys writes the missing keys only after every secret has passed every check, because a write cannot be undone.
// Losing a race is not an error.
func (g *generator) generateMissingKeys(ctx context.Context, incomplete []*generatedSecret) error {
	for _, s := range incomplete {
		if err := g.checkNeverSet(ctx, s); err != nil {
			return err
		}
	}

	var plan []string
	for _, s := range incomplete {
		s.added = map[string]string{}
		for _, key := range s.missingKeys() {
			password, err := g.Source.GeneratePassword(ctx, g.login, s.policies[key])
			if err != nil {
				return err
			}
			s.added[key] = password
		}
		plan = append(plan, strings.Join(s.missingKeys(), ", ")+" in "+s.latest.Name)
	}

	if err := g.checkTarget(ctx); err != nil {
		return err
	}
	if g.vs.Annotations[v1beta1.DryRunAnnotation] == "true" {
		return condition.Problemf(v1beta1.ReasonDryRun, "dry run: would generate %s, then write %s; nothing is written",
			strings.Join(plan, " and "), g.targetName())
	}

	for i, s := range incomplete {
		err := g.Source.AddKeys(ctx, g.login, s.latest, s.added)
		if errors.Is(err, source.ErrChanged) {
			continue
		}
		if err != nil {
			return err
		}
		g.Events.Eventf(g.vs, nil, corev1.EventTypeNormal, "Generated", "Generate", "generated %.900s", plan[i])
	}
	return nil
}

// previewSecrets returns copies of the secrets by path, with the values that are about to be added.
func (g *generator) previewSecrets() map[string]*source.Secret {
	known := make(map[string]*source.Secret, len(g.secrets))
	for _, s := range g.secrets {
		secret := *s.latest.Secret
		secret.Data = make(map[string]any, len(s.latest.Data)+len(s.added))
		for key, value := range s.added {
			secret.Data[key] = value
		}
		maps.Copy(secret.Data, s.latest.Data)
		known[s.kv.Path] = &secret
	}
	return known
}

// record stores the versions that the target now holds in the status.
func (g *generator) record() {
	g.vs.Status.Generated = nil
	for _, s := range g.secrets {
		g.vs.Status.Generated = append(g.vs.Status.Generated,
			v1beta1.GeneratedStatus{Path: s.latest.Name, Keys: s.keys(), Version: s.latest.Number, CreatedTime: s.latest.Created})
	}
}

func (g *generator) targetName() string {
	return target.Want{Kind: g.vs.Spec.Target.Kind, Name: g.vs.Spec.Target.Name}.Called()
}
