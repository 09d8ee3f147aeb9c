package cli

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const deleteVersionAfter = "delete_version_after"

// kvSettings are the fields of a secret's metadata that a move keeps. Those with default values are left out.
type kvSettings map[string]any

// readSettings returns the settings at path, which is a secret's metadata or a mount's configuration.
func (k *kvClient) readSettings(ctx context.Context, path string) (kvSettings, error) {
	data, err := k.get(ctx, path, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", visibleName(path), err)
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

// planSettings decides which settings a move writes. It refuses a move that is known to make an expiring secret permanent.
func (t *kvTransfer) planSettings(ctx context.Context, target kvSecret) (kvSettings, error) {
	if !t.source.v2 {
		return nil, nil
	}

	wanted, err := t.readSettingsOrWarn(ctx, t.source)
	if err != nil {
		return nil, err
	}

	sourceExpires := !t.original.expires.IsZero()
	if !t.target.v2 {
		if sourceExpires {
			return nil, t.permanentCopyError("Choose a target in KV version 2")
		}
		t.warnOfSettings(wanted, "KV version 1 has none")
		return nil, nil
	}
	if len(wanted) == 0 && !sourceExpires {
		return nil, nil
	}

	own, err := t.readSettingsOrWarn(ctx, t.target)
	if own == nil {
		return nil, err
	}

	// A target with versions gets no setting, because max_versions could destroy them.
	added, refused := kvSettings{}, kvSettings{}
	for name, value := range wanted {
		switch {
		case own[name] == nil && target.version == 0:
			added[name] = value
		case !equalKVValues(own[name], value):
			refused[name] = value
		}
	}

	if sourceExpires {
		if err := t.checkCopyWouldExpire(ctx, max(own.versionLifetime(), added.versionLifetime())); err != nil {
			return nil, err
		}
	}
	t.warnOfSettings(refused, "the target keeps its own")
	return added, nil
}

// readSettingsOrWarn returns nil if the token may not read metadata, which a move does not require.
func (t *kvTransfer) readSettingsOrWarn(ctx context.Context, l kvLocation) (kvSettings, error) {
	settings, err := t.client.readSettings(ctx, l.apiPath("metadata"))
	if isPathDenied(err) {
		t.warnf("Any settings of %s, such as max_versions, are not copied: %s.", t.source, kvErrorLine(err))
		return nil, nil
	}
	return settings, err
}

func (t *kvTransfer) warnOfSettings(lost kvSettings, reason string) {
	if len(lost) > 0 {
		t.warnf("Settings of %s are not copied (%s): %s.", t.source, strings.Join(sortedKeys(lost), ", "), reason)
	}
}

// checkCopyWouldExpire avoids writing a copy that checkExpiry would reject. lifetime is the target's own delete_version_after.
func (t *kvTransfer) checkCopyWouldExpire(ctx context.Context, lifetime time.Duration) error {
	mount, err := t.client.readSettings(ctx, t.target.mount+"config")
	switch {
	case isPathDenied(err):
		return nil // the copy will tell
	case err != nil:
		return err
	case mount.versionLifetime() < 0:
		return t.permanentCopyError("Choose a mount that does not disable " + deleteVersionAfter)
	case mount.versionLifetime() == 0 && lifetime == 0:
		return t.permanentCopyError(`First run "vault kv metadata put" with -delete-version-after on the target`)
	}
	return nil
}

func (t *kvTransfer) permanentCopyError(advice string) error {
	return answerf(`%s was kept: it expires at %s, because of delete_version_after, but %s would not. %s, or use "vault kv cp" for a permanent copy`,
		t.source, t.original.expires.Format(time.RFC3339), t.target, advice)
}

// writeSettings writes the planned settings once. A rejection is only a warning, unless the copy needs them to expire.
func (t *kvTransfer) writeSettings(ctx context.Context) error {
	settings := t.newSettings
	if len(settings) == 0 || t.dryRun {
		return nil
	}

	err := t.client.put(ctx, t.target.apiPath("metadata"), settings)
	needsSettings := !t.original.expires.IsZero() && settings.versionLifetime() > 0
	isFatal := needsSettings || affectsAllPaths(err)
	if err != nil && isFatal {
		return fmt.Errorf("cannot set %s on %s: %w", strings.Join(sortedKeys(settings), ", "), t.target, err)
	}

	if err != nil {
		t.warnOfSettings(settings, kvErrorLine(err))
	}
	t.newSettings = nil
	return nil
}

// checkExpiry compares when the source and its copy are deleted. A move keeps the source if the copy expires sooner, or never.
func (t *kvTransfer) checkExpiry() error {
	if !t.copied.exists() { // a dry run
		return nil
	}

	original, copied := t.original.expires, t.copied.expires
	var difference string
	switch {
	case t.copied.expiresBefore(t.original):
		difference = fmt.Sprintf("%s expires at %s, because of delete_version_after", t.target, copied.Format(time.RFC3339))
	case original.IsZero():
		return nil
	case copied.IsZero():
		difference = fmt.Sprintf("%s never expires, although delete_version_after deletes its source at %s", t.target, original.Format(time.RFC3339))
	default:
		t.warnf("%s expires at %s instead of %s, because delete_version_after counts from each write.",
			t.target, copied.Format(time.RFC3339), original.Format(time.RFC3339))
		return nil
	}

	if t.move {
		return answerf("%s was kept: %s. If you accept that, delete the source yourself", t.source, difference)
	}
	t.warnf("%s.", difference)
	return nil
}
