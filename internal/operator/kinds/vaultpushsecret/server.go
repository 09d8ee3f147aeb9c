package vaultpushsecret

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/source"
	"github.com/strongroom/strongroom/internal/operator/target"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// place is where a resource pushes to.
type place struct {
	client *vaultclient.Client
	login  vaultclient.Login
	path   string // as the CLI names it
	data   string // on the API
	meta   string // on the API; "" in KV v1
}

// at is the place of a spec, without a client. Errors are Problems: InvalidSpec.
func at(spec v1beta1.VaultPushSecretSpec) (place, error) {
	mount, key := strings.Trim(spec.Mount, "/"), strings.Trim(spec.Path, "/")
	for field, path := range map[string]string{"spec.mount": mount, "spec.path": key} {
		for segment := range strings.SplitSeq(path, "/") {
			if segment == "" || segment == "." || segment == ".." || strings.ContainsFunc(segment, func(r rune) bool { return r < ' ' || r == 0x7f }) {
				return place{}, condition.Problemf(v1beta1.ReasonInvalidSpec, "%s %q is empty, or contains an empty segment, a . or .. segment, or a control character", field, path)
			}
		}
	}
	p := place{path: mount + "/" + key, data: mount + "/" + key}
	if spec.Type != v1beta1.EngineKVv1 {
		p.data, p.meta = mount+"/data/"+key, mount+"/metadata/"+key
	}
	return p, nil
}

// look reads what is there. Errors are Problems.
func (p place) look(ctx context.Context) (remote, error) {
	now, found, err := p.marks(ctx)
	if err != nil || !found {
		return now, err
	}
	answer, err := p.client.Read(ctx, p.data)
	switch {
	case err != nil && missing(err):
		return now, nil // or deleted
	case err != nil:
		return now, source.Refusal(p.login, "read", p.data, err)
	case answer == nil:
		return now, nil
	}
	now.data = answer.Data
	if p.meta != "" {
		now.data, _ = answer.Data["data"].(map[string]any)
	}
	return now, nil
}

// marks reads all but the data, and tells whether there may be some. Errors are Problems.
func (p place) marks(ctx context.Context) (now remote, found bool, err error) {
	if p.meta == "" {
		return now, true, nil
	}
	answer, err := p.client.Read(ctx, p.meta)
	if err != nil && !missing(err) {
		return now, false, source.Refusal(p.login, "read", p.meta, err)
	}
	if answer == nil || err != nil {
		return now, false, nil // never written
	}
	if number, ok := answer.Data["current_version"].(json.Number); ok {
		version, err := number.Int64()
		if err != nil {
			return now, false, condition.Problemf(v1beta1.ReasonInvalidSpec, "%s returned a current_version that is not a number: check that the engine is KV version 2", p.meta)
		}
		now.version = int(version)
	}
	custom, _ := answer.Data["custom_metadata"].(map[string]any)
	now.custom = make(map[string]string, len(custom))
	for key, value := range custom {
		now.custom[key] = fmt.Sprint(value)
	}
	return now, true, nil
}

// missing tells whether the server says that there is nothing, though there could be.
func missing(err error) bool {
	var refused *vaultclient.Refused
	return errors.As(err, &refused) && refused.Status == http.StatusNotFound && !refused.NoRoute()
}

// write writes the data, in KV v2 only if nobody wrote since it was looked at, and returns the new version. Errors are
// Problems: Drift if somebody did.
func (p place) write(ctx context.Context, now remote, want map[string]string) (int, error) {
	data := make(map[string]any, len(want))
	for key, value := range want {
		data[key] = value
	}
	body := data
	if p.meta != "" {
		body = map[string]any{"data": data, "options": map[string]any{"cas": now.version}}
	}
	_, err := p.client.Write(ctx, p.data, body)
	var refused *vaultclient.Refused
	if errors.As(err, &refused) && refused.Status == http.StatusBadRequest && strings.Contains(refused.Text, "check-and-set") {
		return 0, p.raced(refused)
	}
	if err != nil {
		return 0, source.Refusal(p.login, "update", p.data, err)
	}
	return now.version + 1, nil
}

// raced says that somebody else was at it too.
func (p place) raced(cause error) error {
	return &condition.Problem{Reason: v1beta1.ReasonDrift, Cause: cause, Message: "another client wrote to " + p.path + " at the same time; retrying"}
}

// noting stores in the resource's status the HMAC of what is about to be written, and the version of its own that this
// replaces; 0: none.
type noting func(claim string, version int) error

// make looks, decides, claims, writes and marks. It returns what it did, the version that the server holds, and whether it
// took the place for the resource. What it did is true even where an error says that it could not go on. Before anything
// is written that could later be taken for somebody else's, note stores what is about to be.
func (p place) make(ctx context.Context, want map[string]string, who self, dry bool, note noting) (do step, version int, took bool, err error) {
	now, err := p.look(ctx)
	if err != nil {
		return "", 0, false, err
	}
	if now, err = p.settle(ctx, now, &who, dry); err != nil {
		return "", 0, false, err
	}
	if do, err = next(now, want, who); err != nil {
		return "", 0, false, err
	}
	if dry && do != keep {
		return "", 0, false, condition.Problemf(v1beta1.ReasonDryRun, "dry run: would %s %s with the keys %s; nothing is written", do, p.path, strings.Join(slices.Sorted(maps.Keys(want)), ", "))
	}
	version = now.version
	ours := p.meta == "" || now.of(who)
	if do == write || do == restore {
		if err := p.announce(ctx, now, want, who, note); err != nil {
			return "", 0, false, err
		}
		if version, err = p.write(ctx, now, want); err != nil {
			return "", 0, false, err
		}
	}
	if ours {
		return do, version, false, nil
	}
	if err := p.mark(ctx, marked(who)); err != nil {
		return do, version, false, err
	}
	return do, version, true, p.confirm(ctx, who, do, version)
}

// announce has the status hold an HMAC of what is about to be written, and the server its key: if the operator ends after
// the write, that proves whose it was. A place that does not bear the resource's mark it claims by that; of several who do,
// the check-and-set of the write decides. Over its own the resource writes without, unless it is to tell of what others write.
//
// Vault's API has check-and-set for versions but not for metadata, so a first push takes four steps:
//  1. The operator stores an HMAC of the data in the status.
//  2. It claims the path with a marker that contains the HMAC key.
//  3. It writes the data with check-and-set, so only one competing resource succeeds.
//  4. It rewrites the marker without the claim.
//
// The HMAC key is on the server, so the status does not help anyone guess a value.
//
// One race remains. The operator crashes before step 4, another resource claims the path at that moment, and the source Secret
// changes before the restart. Both resources then report TargetConflict, and nothing is overwritten.
func (p place) announce(ctx context.Context, now remote, want map[string]string, who self, note noting) error {
	if p.meta == "" || now.of(who) && !who.report {
		return nil
	}
	if !now.of(who) {
		key := target.NewKey()
		if err := note(commit(key, want), 0); err != nil {
			return err
		}
		return p.mark(ctx, claimed(who, key))
	}
	key, err := base64.StdEncoding.DecodeString(now.custom[keyMark])
	if err != nil || len(key) == 0 {
		key = target.NewKey()
		if err := p.mark(ctx, marks{keyMark: base64.StdEncoding.EncodeToString(key)}); err != nil {
			return err
		}
	}
	return note(commit(key, want), now.version)
}

// settle ends a push of the resource's that came to no end: what it was about to write, and is there, is its own. Of
// anything else a claim says nothing, and goes; a mark without one says that somebody else wrote since.
func (p place) settle(ctx context.Context, now remote, who *self, dry bool) (remote, error) {
	if !now.claims(*who) {
		if who.claim != "" && now.of(*who) && now.custom[keyMark] != "" {
			if who.version = cmp.Or(who.version, p.called(0)); now.proves(*who, keyMark) {
				who.version = p.called(now.version)
			}
		}
		return now, nil
	}
	change := unmarked()
	if now.proves(*who, claimMark) {
		change, who.version = marked(*who), p.called(now.version)
	}
	now.custom = now.with(change)
	if dry {
		return now, nil
	}
	return now, p.mark(ctx, change)
}

// confirm looks whether a claim stands. The server has no check-and-set for marks: another that claims at the same moment
// may have marked it since, and where nothing was written, somebody may have written what is not ours to own.
func (p place) confirm(ctx context.Context, who self, do step, version int) error {
	now, _, err := p.marks(ctx)
	switch {
	case err != nil:
		return err
	case !now.of(who):
		return p.raced(nil)
	case do == mark && now.version != version:
		if err := p.mark(ctx, unmarked()); err != nil {
			return err
		}
		return p.raced(nil)
	}
	return nil
}

// mark changes custom_metadata, and leaves what others have there: by a patch, which the server merges.
func (p place) mark(ctx context.Context, change marks) error {
	body := map[string]any{"custom_metadata": change}
	err := p.client.Merge(ctx, p.meta, body)
	if err != nil && missing(err) {
		// Nothing to patch yet. An empty write makes it, and takes nothing from whoever makes it at the same moment.
		if _, err = p.client.Write(ctx, p.meta, map[string]any{}); err == nil {
			err = p.client.Merge(ctx, p.meta, body)
		}
	}
	var refused *vaultclient.Refused
	if !errors.As(err, &refused) {
		return err
	}
	// A policy without `patch`, or a server without PATCH: all of it is written, as it is at this moment.
	now, _, err := p.marks(ctx)
	if err != nil {
		return err
	}
	_, err = p.client.Write(ctx, p.meta, map[string]any{"custom_metadata": now.with(change)})
	return source.Refusal(p.login, "update", p.meta, err)
}

// remove deletes the secret: in KV v2 its latest version, which can be restored.
func (p place) remove(ctx context.Context) error {
	err := p.client.Delete(ctx, p.data)
	if err != nil && missing(err) {
		return nil
	}
	return source.Refusal(p.login, "delete", p.data, err)
}
