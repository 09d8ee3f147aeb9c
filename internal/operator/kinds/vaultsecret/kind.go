// Package vaultsecret owns the kind VaultSecret: what its spec asks for, and how what was read becomes the data of its
// target. Package syncer runs the sync.
package vaultsecret

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/tools/events"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/kinds/vaultauth"
	"github.com/strongroom/strongroom/internal/operator/source"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/transform"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// Name is the kind's.
const Name = "VaultSecret"

// defaultInterval is how often the source is looked at where changes are not told.
const defaultInterval = 30 * time.Second

// Kind is VaultSecret as package syncer wants it (syncer.For).
type Kind struct {
	Auths  vaultauth.Resolver
	Source *source.Reader
	Events events.EventRecorder
}

// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultsecrets,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultsecrets/status,verbs=get;patch;update
// +kubebuilder:rbac:groups=secrets.hashicorp.com,resources=vaultsecrets/finalizers,verbs=update

// Spec says what the resource asks for. Errors are Problems: InvalidSpec.
func (k *Kind) Spec(vs *v1beta1.VaultSecret) (syncer.Spec, error) {
	every, err := syncer.Duration("refreshAfter", vs.Spec.RefreshAfter, 0)
	spec := syncer.Spec{
		Every: every, Fallback: defaultInterval,
		Want: target.OfTarget(target.OwnerOf(Name, vs), vs.Spec.Target), AuthRef: vs.Spec.VaultAuthRef, Copies: vs.Spec.Target.NamespaceSelector,
		Restarts: vs.Spec.RolloutRestartTargets, Restart: vs.Spec.RestartPolicy,
		Finalize: vs.Spec.Target.NamespaceSelector != nil, Writes: len(generatingParts(vs)) > 0,
	}
	if vs.Spec.Vault != nil {
		spec.AuthRef = syncer.NoAuth
	}
	return spec, err
}

// Read reads the source, and makes the target's data of it.
func (k *Kind) Read(ctx context.Context, vs *v1beta1.VaultSecret, held syncer.Held) (*syncer.Content, error) {
	login, err := k.login(ctx, vs)
	if err != nil {
		return nil, err
	}
	generator := &generator{Kind: k, login: login, vs: vs, held: held}
	read, err := generator.read(ctx)
	if err != nil {
		return syncer.Failed(login, "", source.At(err)), err
	}
	roles, err := freezeTTLs(ctx, vs, held, read)
	if err != nil {
		return nil, err
	}
	read.saltKey = held.SaltKey
	made, err := shape(vs, read)
	if err != nil {
		return nil, err
	}
	content := &syncer.Content{
		Version: read.version, Versions: read.versions, Path: read.path, Says: read.says,
		Login: login, Paths: read.follow, Untold: read.untold,
	}
	if made.lacking != nil {
		live, err := held.Live(ctx)
		if err != nil {
			return nil, err
		}
		if !made.complete(vs, live) {
			return nil, made.lacking
		}
		content.Partly = &condition.Problem{Reason: made.lacking.Reason, Message: fmt.Sprintf("%s; the last value of %s stays in Secret %s, and the other keys are synced from %s",
			made.lacking.Message, strings.Join(made.lacks, ", "), vs.Spec.Target.Name, read.says)}
	}
	content.Data = made.data
	content.Commit = func() {
		generator.record()
		vs.Status.StaticRoles = roles
	}
	return content, nil
}

func (k *Kind) login(ctx context.Context, vs *v1beta1.VaultSecret) (vaultclient.Login, error) {
	if vs.Spec.Vault != nil && vs.Spec.VaultAuthRef == "" {
		return k.Auths.Inline(ctx, vs.Namespace, vs.Spec.Vault, vs.Spec.ServiceAccount)
	}
	return k.Auths.LoginToReadKV(ctx, vs.Namespace, vs.Spec.VaultAuthRef, vs.Spec.ServiceAccount)
}

// gathered is what was read, of one place or several. It must not be logged.
type gathered struct {
	data                      map[string]any
	parts                     map[string]any // name → data
	metadata                  map[string]any
	version, path, name, says string
	versions                  map[string]string // by path, for spec.sources
	follow                    []string          // whose changes matter
	untold                    bool              // part of it may be of any engine, and only KV tells of changes
	pathSources               []pathSource
	saltKey                   func() []byte // for templates
}

// GoString keeps %#v from printing the data.
func (g *gathered) GoString() string { return g.says }

// String keeps %v from printing the data.
func (g *gathered) String() string { return g.says }

// readKV reads a KV secret, unless known has it under its path, and decodes its base64Keys.
func (k *Kind) readKV(
	ctx context.Context, login vaultclient.Login, spec v1beta1.KVSource, base64Keys []string, known map[string]*source.Secret,
) (*source.Secret, error) {
	kv, err := source.ParseKV(spec)
	if err != nil {
		return nil, err
	}

	secret := known[kv.Path]
	if secret == nil {
		secret, err = k.Source.Read(ctx, login, kv)
		if err != nil {
			return nil, err
		}
	}
	return decodeKeys(secret, base64Keys)
}

// gather reads every source, and fails if one cannot be read. KV secrets in known are not read again.
func (k *Kind) gather(ctx context.Context, login vaultclient.Login, vs *v1beta1.VaultSecret, known map[string]*source.Secret) (*gathered, error) {
	if vs.Spec.Source != nil {
		secret, err := k.readKV(ctx, login, vs.Spec.Source.KV, vs.Spec.Source.Base64Keys, known)
		if err != nil {
			return nil, err
		}
		return &gathered{
			data: secret.Data, metadata: secret.Metadata,
			version: secret.Version, path: secret.Path, name: secret.Name, says: secret.String(), follow: []string{secret.Path},
		}, nil
	}
	if len(vs.Spec.Sources) == 0 {
		return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "set spec.source or spec.sources to specify what to read")
	}
	all := &gathered{data: map[string]any{}, parts: map[string]any{}, versions: map[string]string{}}
	from := make(map[string]string)
	var versions, paths, says []string
	var budget transform.Budget
	for _, part := range vs.Spec.Sources {
		mapper, err := budget.Compile(part.Includes, part.Excludes, part.Rewrite)
		if err != nil {
			return nil, err
		}
		secrets, err := k.part(ctx, login, part, known)
		if err != nil {
			return nil, err
		}
		if part.Find != nil && len(secrets) > 0 {
			all.follow = append(all.follow, folder(secrets[0].Path, part.Find.Path))
		}
		if part.Path != "" {
			all.untold, all.pathSources = true, append(all.pathSources, pathSource{part: part, mapper: mapper, secret: secrets[0]})
		}
		named := make(map[string]any)
		for _, secret := range secrets {
			if part.Find == nil {
				all.follow = append(all.follow, secret.Path)
			}
			versions, paths, says = append(versions, secret.Version), append(paths, secret.Path), append(says, secret.String())
			all.versions[secret.Path] = secret.Version
			keys, err := rename(mapper, secret)
			if err != nil {
				return nil, err
			}
			for _, key := range slices.Sorted(maps.Keys(keys)) {
				if other, taken := from[key]; taken {
					return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
						"%s and %s both provide key %q: in one of these sources, exclude the key or rename it with a rewrite rule", other, secret.Name, key)
				}
				from[key] = secret.Name
				all.data[key], named[key] = keys[key], keys[key]
			}
		}
		if part.Name != "" {
			all.parts[part.Name] = named
		}
	}
	all.version, all.path, all.name = brief(versions), brief(paths), brief(paths)
	all.says = strings.Join(says[:min(len(says), 4)], ", ")
	if len(says) > 4 {
		all.says += fmt.Sprintf(" and %d more", len(says)-4)
	}
	return all, nil
}

// folder is the prefix of a find on the API, of which path is one secret: secret/data/team/ of secret/team.
func folder(path, prefix string) string {
	mount, _, v2 := strings.Cut(path, "/data/")
	prefix = strings.Trim(prefix, "/") + "/"
	if !v2 || !strings.HasPrefix(prefix, mount+"/") {
		return prefix
	}
	return mount + "/data/" + strings.TrimPrefix(prefix, mount+"/")
}

// brief joins what a status has room for.
func brief(texts []string) string {
	if len(texts) > 16 {
		return strings.Join(texts[:16], ",") + ",…"
	}
	return strings.Join(texts, ",")
}

// part reads one of several sources; a find gives many secrets, with the path below its prefix before their keys.
func (k *Kind) part(ctx context.Context, login vaultclient.Login, part v1beta1.VaultSecretPart, known map[string]*source.Secret) ([]*source.Secret, error) {
	switch {
	case part.KV != nil:
		secret, err := k.readKV(ctx, login, *part.KV, part.Base64Keys, known)
		return []*source.Secret{secret}, err
	case len(part.Base64Keys) > 0:
		return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "base64Keys works only with kv, not with find or path")
	case part.Path != "":
		secret, err := k.Source.ReadPath(ctx, login, part.Path)
		return []*source.Secret{secret}, err
	case part.Find == nil:
		return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "an entry of spec.sources is empty: set kv, find or path")
	}
	find, err := source.ParseFind(*part.Find)
	if err != nil {
		return nil, err
	}
	found, err := k.Source.ReadAll(ctx, login, find)
	if err != nil {
		return nil, err
	}
	secrets := make([]*source.Secret, len(found))
	for i, each := range found {
		secret := *each.Secret
		secret.Data = make(map[string]any, len(each.Data))
		for key, value := range each.Data {
			secret.Data[asKey(each.Below+"_"+key)] = value
		}
		if len(secret.Data) != len(each.Data) {
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec, "two keys in %s would have the same name in the Secret, because invalid characters are replaced with _", each.Name)
		}
		secrets[i] = &secret
	}
	return secrets, nil
}
