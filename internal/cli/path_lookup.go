package cli

import (
	"context"
	"errors"
	"net/http"
	slash "path"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/lazyregexp"
)

var (
	// freeNamePath matches the paths outside KV whose names can end in a space. Reading them generates nothing.
	freeNamePath = lazyregexp.New(`(^|/)(sys/(mounts|auth)/.+|identity/(entity|group)/name/.+|auth/.+/(groups|users)/[^/]+)$`)

	// revokePrefixPath matches the writes that revoke what their path names.
	revokePrefixPath = lazyregexp.New(`(^|/)sys/(leases/)?revoke-(prefix|force)/`)

	errSnapshotsUnknown = errors.New("no live entry has that name, but a snapshot may have one")
)

// pathProbe looks up paths for a pathResolver. Its requests are never wrapped or only printed.
type pathProbe struct {
	probe    *api.Client
	snapshot string // ID of the snapshot to look in; empty for the live data
}

func (p *pathProbe) connect(c *call) error {
	if p.probe != nil {
		return nil
	}

	client, err := c.client()
	if err != nil {
		return err
	}
	client.SetOutputCurlString(false)
	client.SetOutputPolicy(false)
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
	client.SetMFACreds(nil) // a passcode works only once
	p.probe, p.snapshot = client, c.flagText("snapshot-id")
	return nil
}

// pathForm says whether a path in KV version 2 includes a section, such as data/.
type pathForm int

const (
	withSection pathForm = iota
	withoutSection
	optionalSection
)

func (r *pathResolver) apiEntry(ctx context.Context, path string) (bool, error) {
	return r.find(ctx, path, withSection, r.hasEntry)
}

func (r *pathResolver) apiFolder(ctx context.Context, path string) (bool, error) {
	return r.find(ctx, path, withSection, r.hasFolder)
}

func (r *pathResolver) kvEntry(ctx context.Context, path string) (bool, error) {
	return r.find(ctx, path, withoutSection, r.hasEntry)
}

func (r *pathResolver) kvFolder(ctx context.Context, path string) (bool, error) {
	return r.find(ctx, path, withoutSection, r.hasFolder)
}

func (r *pathResolver) entry(ctx context.Context, path string) (bool, error) {
	return r.find(ctx, path, optionalSection, r.hasEntry)
}

func (r *pathResolver) entryOrFolder(ctx context.Context, path string) (bool, error) {
	if found, _ := r.find(ctx, path, optionalSection, r.hasFolder); found {
		return true, nil
	}
	return r.entry(ctx, path)
}

// liveEntry ignores -snapshot-id.
func (r *pathResolver) liveEntry(ctx context.Context, path string) (bool, error) {
	live := *r
	live.snapshot = ""
	return live.entryOrFolder(ctx, path)
}

// recoverable must not take a deleted "db " for "db", which the command would overwrite.
func (r *pathResolver) recoverable(ctx context.Context, path string) (bool, error) {
	if found, err := r.liveEntry(ctx, path); found || err != nil {
		return found, err
	}
	if r.snapshot == "" {
		return false, errSnapshotsUnknown
	}
	return r.entryOrFolder(ctx, path)
}

// mount looks up a mount that the token is about to use.
func (r *pathResolver) mount(ctx context.Context, path string) (bool, error) {
	mount, err := r.mountOf(ctx, path)
	return stringField(mount, "path") == path+"/", err
}

// mountEntry looks up a mount that the command manages. The token may have no access to what is in it.
func (r *pathResolver) mountEntry(command string) pathLookup {
	return func(ctx context.Context, path string) (bool, error) {
		if strings.HasPrefix(command, "auth ") {
			path = "auth/" + strings.TrimPrefix(path, "auth/")
		}
		if found, _ := r.mount(ctx, path); found {
			return true, nil
		}

		tune := "sys/mounts/" + path + "/tune"
		found, err := r.canRead(ctx, tune)
		return found, r.unlessUnusable(ctx, err, tune)
	}
}

// mountOf returns a response without data if the mount does not exist, or if the token can use nothing in it.
func (r *pathResolver) mountOf(ctx context.Context, path string) (*api.Secret, error) {
	mount, err := preflight(ctx, r.probe, path)
	if isStatus(err, http.StatusForbidden, http.StatusBadRequest) {
		return &api.Secret{}, nil
	}
	if mount == nil {
		return &api.Secret{}, err
	}
	return mount, err
}

// find splits path at its mount, and looks for the rest with has.
func (r *pathResolver) find(
	ctx context.Context, path string, form pathForm, has func(ctx context.Context, target kvTarget, isReadable bool) (bool, error),
) (bool, error) {
	prefix := cleanPath(r.flagText("mount"))
	full := cleanPath(prefix + "/" + path)
	mount, err := r.mountOf(ctx, full)
	if err != nil {
		return false, err
	}

	target := kvTarget{mount: stringField(mount, "path")}
	if target.mount == "" {
		return false, nil
	}
	target.key = strings.TrimSuffix(strings.TrimPrefix(full+"/", target.mount), "/")
	isSpaceInMount := target.key == "" || strings.HasPrefix(target.mount, " ")
	if prefix == "" && isSpaceInMount {
		return true, nil
	}

	options, _ := mount.Data["options"].(map[string]any)
	isKV := slices.Contains([]string{"kv", "generic", "cubbyhole", "ns_cubbyhole"}, stringField(mount, "type"))
	if !isKV {
		if revokePrefixPath().MatchString(full) {
			return true, nil
		}
		return has(ctx, target, freeNamePath().MatchString(full))
	}

	target.v2 = options["version"] == "2"
	section, key, _ := strings.Cut(target.key, "/")
	isDataSection := section == "data" || section == "metadata"
	switch {
	case !target.v2:
	case form == withSection && key == "": // such as config
		return false, nil
	case form == withSection && (section == "delete" || section == "destroy"):
		return true, nil
	case form == withSection, form == optionalSection && isDataSection && prefix == "":
		target.key = key
	}
	return has(ctx, target, true)
}

func (r *pathResolver) hasFolder(ctx context.Context, target kvTarget, _ bool) (bool, error) {
	keys, err := r.list(ctx, target.path("metadata"))
	if isStatus(err, http.StatusForbidden) && r.words[1] == "scan" {
		secret, err := (&page{limit: 1}).read(ctx, r.call, r.probe, target.path("metadata"), "scan")
		return secret != nil, err
	}
	return len(keys) > 0, err
}

// hasEntry lists the parent. If that is denied, it reads the entry, but only where a read cannot generate credentials.
func (r *pathResolver) hasEntry(ctx context.Context, target kvTarget, isReadable bool) (bool, error) {
	parent, name := slash.Split(target.path("metadata"))
	keys, err := r.list(ctx, parent)
	if slices.Contains(keys, name) {
		return true, nil
	}
	if !isReadable {
		return false, nil // the other built-in engines refuse such names
	}
	if err == nil && len(keys) > 0 { // no keys may also mean that the path has no listing
		return false, nil
	}

	paths := slices.Compact([]string{target.path("metadata"), target.path("data")})
	for _, path := range paths {
		var found bool
		if found, err = r.canRead(ctx, path); err == nil {
			return found, nil
		}
	}
	return false, r.unlessUnusable(ctx, err, append(paths, target.path("undelete"))...)
}

func (r *pathResolver) list(ctx context.Context, path string) ([]string, error) {
	secret, err := r.get(ctx, path, map[string][]string{"list": {"true"}})
	if secret == nil {
		return nil, err
	}
	return texts(secret.Data["keys"]), err
}

func (r *pathResolver) canRead(ctx context.Context, path string) (bool, error) {
	secret, err := r.get(ctx, path, map[string][]string{})
	return secret != nil && len(secret.Data) > 0, err
}

// get returns nil if path does not exist. For a missing mount or an invalid name, the server responds with 400.
func (r *pathResolver) get(ctx context.Context, path string, query map[string][]string) (*api.Secret, error) {
	if r.snapshot != "" {
		query["read_snapshot_id"] = []string{r.snapshot}
	}

	secret, err := r.probe.Logical().ReadWithDataWithContext(ctx, path, query)
	if isStatus(err, http.StatusNotFound, http.StatusBadRequest) {
		return nil, nil
	}
	return secret, err
}

// unlessUnusable drops a denial if the token can change none of the paths: the command cannot have meant them.
// It avoids sys/capabilities-self, which trims its paths and needs a policy.
func (r *pathResolver) unlessUnusable(ctx context.Context, err error, paths ...string) error {
	if !r.overwrites || !isStatus(err, http.StatusForbidden) {
		return err
	}

	for _, path := range slices.Compact(paths) {
		for _, capability := range []string{"update", "patch"} {
			query := map[string][]string{"path": {path}, "path_type": {"api"}, "capability": {capability}}
			report, _ := r.probe.Logical().ReadWithDataWithContext(ctx, "sys/access/explain-self", query)
			if report == nil || report.Data["allowed"] != false {
				return err
			}
		}
	}
	return nil
}
