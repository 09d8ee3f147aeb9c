package kv

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

const deleteVersionAfter = "delete_version_after"

// kvSettings are the fields of a secret's metadata that a move keeps. Those with default values are left out.
type kvSettings map[string]any

// readSettings returns the settings at path, which is a secret's metadata or a mount's configuration.
func (k *kvClient) readSettings(ctx context.Context, path string) (kvSettings, error) {
	data, err := k.get(ctx, path, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", cli.VisibleName(path), err)
	}

	settings := kvSettings{}
	for _, name := range []string{"cas_required", deleteVersionAfter, "expires_at", "max_versions", "rotate_after"} {
		switch fmt.Sprint(data[name]) {
		case "<nil>", "false", "0", "0s":
		default:
			settings[name] = data[name]
		}
	}
	return settings, nil
}

// versionLifetime is 0 if it is not set. On a mount, a negative value keeps all versions.
func (s kvSettings) versionLifetime() time.Duration {
	text, _ := s[deleteVersionAfter].(string)
	lifetime, _ := time.ParseDuration(text)
	return lifetime
}

// settingsPlan is what a move does with the source's settings.
type settingsPlan struct {
	own, added, lost kvSettings // the target's, and those that it does and does not get
	reason           string     // why some are lost
	denied           []string   // the paths that the token may not read

	// mayInherit is true if the source has no delete_version_after of its own, and no permanent copy already contradicts the guess.
	mayInherit bool
}

// read returns nil if the token may not read the settings, which most moves do not require.
func (p *settingsPlan) read(ctx context.Context, client *kvClient, path string) (kvSettings, error) {
	settings, err := client.readSettings(ctx, path)
	if isPathDenied(err) {
		p.denied = append(p.denied, cli.VisibleName(path))
		return nil, nil
	}
	return settings, err
}

// planMove decides which settings a move writes. If the write must expire, it refuses the move if it may not.
func (t *kvTransfer) planMove(ctx context.Context, target kvSecret, writeMustExpire bool) error {
	t.result.Warnings = nil
	plan, err := t.planSettings(ctx, target)
	if err != nil {
		return err
	}

	if writeMustExpire {
		if err := t.checkPlannedExpiry(ctx, plan); err != nil {
			return err
		}
	}

	t.newSettings = plan.added
	t.warnOfSettings(plan.lost, plan.reason)
	return nil
}

func (t *kvTransfer) planSettings(ctx context.Context, target kvSecret) (*settingsPlan, error) {
	plan := &settingsPlan{added: kvSettings{}, lost: kvSettings{}, reason: "the target keeps its own"}
	if !t.source.V2 {
		return plan, nil
	}

	wanted, err := plan.read(ctx, t.client, t.source.APIPath("metadata"))
	if err != nil {
		return nil, err
	}
	plan.mayInherit = wanted != nil && wanted.versionLifetime() == 0 && !target.hasDataOf(t.original)
	if !t.target.V2 {
		return &settingsPlan{lost: wanted, reason: "KV version 1 has none"}, nil
	}
	if len(wanted) == 0 && !t.original.isExpiring() {
		return plan, nil
	}

	if plan.own, err = plan.read(ctx, t.client, t.target.APIPath("metadata")); err != nil {
		return nil, err
	}
	if plan.own == nil {
		plan.lost = wanted
		plan.reason = "the token may not read the target's metadata"
		return plan, nil
	}

	// A target with versions gets no setting, because max_versions could destroy them.
	for name, value := range wanted {
		switch {
		case plan.own[name] == nil && target.version == 0:
			plan.added[name] = value
		case !equalValues(plan.own[name], value):
			plan.lost[name] = value
		}
	}
	return plan, nil
}

func (t *kvTransfer) warnOfSettings(lost kvSettings, reason string) {
	if len(lost) > 0 {
		t.warnf("Settings of %s are not copied (%s): %s.", t.source, strings.Join(cli.SortedKeys(lost), ", "), reason)
	}
}

// writeSettingsFirst creates the target's metadata before its data. It checks that the data can follow, so that no empty entry stays.
func (t *kvTransfer) writeSettingsFirst(ctx context.Context) error {
	path := t.target.APIPath("data")
	data, err := cli.DataOf(t.client.logical.WriteWithContext(ctx, "sys/capabilities-self", map[string]any{"paths": []string{path}}))
	if affectsAllPaths(err) {
		return fmt.Errorf("cannot check the capabilities on %s: %w", cli.VisibleName(path), err)
	}

	granted := cli.Strings(data[path]) // empty if the token may not ask
	mayWrite := slices.Contains(granted, "update") || slices.Contains(granted, "root")
	if len(granted) > 0 && !mayWrite {
		return cli.Responsef("cannot write %s after its settings: the token needs the update capability on %s", t.target, cli.VisibleName(path))
	}
	return t.writeSettings(ctx)
}

// writeSettings writes the planned settings once. A rejection is only a warning, unless the copy needs them to expire.
func (t *kvTransfer) writeSettings(ctx context.Context) error {
	settings := t.newSettings
	if len(settings) == 0 || t.dryRun {
		return nil
	}

	err := t.client.put(ctx, t.target.APIPath("metadata"), settings)
	isFatal := t.needsSettings || affectsAllPaths(err)
	if err != nil && isFatal {
		return fmt.Errorf("cannot set %s on %s: %w", strings.Join(cli.SortedKeys(settings), ", "), t.target, err)
	}

	if err != nil {
		t.warnOfSettings(settings, errorLine(err))
	}
	t.newSettings = nil
	return nil
}
