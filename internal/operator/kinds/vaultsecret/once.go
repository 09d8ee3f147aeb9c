package vaultsecret

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/source"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/template"
)

// A database breaks if the password that initialized it is generated again. Three places can show that a key has had a value: the secret's
// versions on the server, the resource's status, and the target. Any two of them may be lost.

// maxHistory bounds the earlier versions that are read before a key is generated.
const maxHistory = 100

// statusEntry returns the status entry for a key, or nil.
func (g *generator) statusEntry(s *generatedSecret, key string) *v1beta1.GeneratedStatus {
	for i, record := range g.vs.Status.Generated {
		if record.Path == s.latest.Name && slices.Contains(record.Keys, key) {
			return &g.vs.Status.Generated[i]
		}
	}
	return nil
}

// writeCommand returns the CLI command that sets key from stdin and keeps the other keys.
func writeCommand(latest *source.Version, key string) string {
	if latest.Number == 0 || latest.Deleted {
		return fmt.Sprintf("`vault kv put %s %s=-`", latest.Name, key)
	}
	return fmt.Sprintf("`vault kv patch %s %s=-`", latest.Name, key)
}

func generationError(s *generatedSecret, key, format string, args ...any) error {
	return condition.Problemf(v1beta1.ReasonGenerateRefused, "key %q of %s is missing, but the operator will not generate it, because %s",
		key, s.latest.Name, fmt.Sprintf(format, args...))
}

// checkNeverSet fails unless the server and the status both show that the missing keys have never had a value.
func (g *generator) checkNeverSet(ctx context.Context, s *generatedSecret) error {
	latest := s.latest
	missing := s.missingKeys()
	if latest.Deleted && !latest.Destroyed {
		return generationError(s, missing[0], "version %d is deleted: restore it with `vault kv undelete -versions=%[1]d %s`",
			latest.Number, latest.Name)
	}

	var unreadable int64 // a version that may have had a key, or 0
	for n := latest.Number - 1; n > 0; n-- {
		earlier, err := g.Source.ReadVersion(ctx, g.login, s.kv, n)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(missing, earlier.Has); i >= 0 {
			return generationError(s, missing[i], "the key had a value in version %d: "+
				"read that value with `vault kv get -version=%[1]d -field=%s %s`, and write it back with %s",
				n, missing[i], latest.Name, writeCommand(latest, missing[i]))
		}

		isDropped := earlier.Number == 0 // the server drops the oldest versions first
		exceedsHistory := latest.Number-n == maxHistory && n > 1
		if isDropped || exceedsHistory {
			unreadable = max(unreadable, 1) // version 1 stands for all versions that were not read
			break
		}
		if earlier.Deleted {
			unreadable = max(unreadable, n)
		}
	}
	if latest.Destroyed {
		unreadable = latest.Number
	}

	for _, key := range missing {
		if record := g.statusEntry(s, key); record != nil {
			return generationError(s, key, "the key had a value in version %d: "+
				"restore the server's data, or run %s to write the value that your application uses",
				record.Version, writeCommand(latest, key))
		}
	}

	if unreadable > 0 {
		return generationError(s, missing[0], "the operator cannot check whether the key had a value in version %d. "+
			"Run %s to set the key, either to your application's current value or to a new one",
			unreadable, writeCommand(latest, missing[0]))
	}
	return nil
}

// continuesHistory reports whether the latest version descends from the one that last supplied the key to the target. If so, a different
// value is a deliberate change, not the result of a restore or a recreated secret.
func (g *generator) continuesHistory(ctx context.Context, s *generatedSecret, key string, cache map[int64]*source.Version) (bool, error) {
	record := g.statusEntry(s, key)
	if record == nil || record.Version > s.latest.Number {
		return false, nil
	}

	if cache[record.Version] == nil {
		version, err := g.Source.ReadVersion(ctx, g.login, s.kv, record.Version)
		if err != nil {
			return false, err
		}
		cache[record.Version] = version
	}

	recorded := cache[record.Version]
	isDropped := recorded.Number == 0 // by max_versions
	return isDropped || recorded.Created == record.CreatedTime, nil
}

// checkTarget fails if the sync would remove a value from the target that may be the only copy of a password.
func (g *generator) checkTarget(ctx context.Context) error {
	if len(g.secrets) == 0 {
		return nil
	}

	live, err := g.held.Existing(ctx)
	if err != nil {
		return err
	}
	if live == nil || len(live.Data) == 0 {
		return nil
	}

	owned := target.Owned(live, g.vs.UID)
	for _, s := range g.secrets {
		cache := map[int64]*source.Version{s.latest.Number: s.latest}
		for _, key := range s.keys() {
			continues, err := g.continuesHistory(ctx, s, key, cache)
			if err != nil {
				return err
			}
			if owned && continues {
				continue
			}

			lost, err := g.lostKeys(ctx, s, key, live)
			if err != nil {
				return err
			}
			if len(lost) > 0 {
				return g.conflictError(s, key, lost)
			}
		}
	}
	return nil
}

func (g *generator) conflictError(s *generatedSecret, key string, lost []string) error {
	warning := fmt.Sprintf("%s may hold a password that is still in use (keys: %.200s)", g.targetName(), strings.Join(lost, ", "))
	if !s.latest.Has(key) {
		return generationError(s, key, "%s: write that password to the server with %s. Only if nothing uses it, delete %s to generate a new value",
			warning, writeCommand(s.latest, key), g.targetName())
	}
	return condition.Problemf(v1beta1.ReasonValueConflict, "%s. That password differs from key %q of %s. "+
		"Write that password to the server with %s. Only if nothing uses it, delete %s to accept the server's value",
		warning, key, s.latest.Name, writeCommand(s.latest, key), g.targetName())
}

// lostKeys returns the target's keys that may hold another value for a generated key, and that the sync would change or remove. To trace
// the key through rewrites and templates, it renders the target again with a random value.
func (g *generator) lostKeys(ctx context.Context, s *generatedSecret, key string, live *target.Live) ([]string, error) {
	known := g.previewSecrets()
	wanted, err := g.renderTarget(ctx, known)
	if err != nil {
		return nil, err
	}

	password := []byte(template.Text(known[s.kv.Path].Data[key]))
	known[s.kv.Path].Data[key] = rand.Text()
	probe, err := g.renderTarget(ctx, known)
	if condition.Is(err, v1beta1.ReasonTemplateError) {
		probe = &shaped{} // any key may depend on the value
	} else if err != nil {
		return nil, err
	}

	var lost []string
	hasServerPassword := false // some key shows that the target has the same password as the server
	for _, name := range slices.Sorted(maps.Keys(live.Data)) {
		current := live.Data[name]
		if len(current) == 0 {
			continue
		}

		next, stays := wanted.data[name]
		usesPassword := stays && !bytes.Equal(next, probe.data[name])
		isPassword := bytes.Equal(current, password)
		if usesPassword && bytes.Equal(next, password) && !isPassword {
			return []string{name}, nil // the password's own key differs, whatever the others have
		}

		isUnrelated := stays && !usesPassword
		matchesDirectly := isPassword && !isUnrelated
		matchesRendered := usesPassword && probe.data != nil && bytes.Equal(current, next)
		if matchesDirectly || matchesRendered {
			hasServerPassword = true
			continue
		}

		isOverwritten := usesPassword && !bytes.Equal(current, next)
		isRemovedByTakeover := !stays && !target.Owned(live, g.vs.UID)
		if isOverwritten || slices.Contains(wanted.lacks, name) || isRemovedByTakeover {
			lost = append(lost, name)
		}
	}

	if hasServerPassword {
		return nil, nil
	}
	return lost, nil
}

// renderTarget returns what the target would hold, with known in place of those secrets on the server.
func (g *generator) renderTarget(ctx context.Context, known map[string]*source.Secret) (*shaped, error) {
	read, err := g.gather(ctx, g.login, g.vs, known)
	if err != nil {
		return nil, err
	}
	read.saltKey = g.held.SaltKey
	return shape(g.vs, read)
}
