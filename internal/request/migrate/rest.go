package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// bookkeeping are the records about the old servers themselves and their keys, and copies of other records. None is a loss.
var bookkeeping = []string{
	"core/activation-flags", "core/autoloaded-license", "core/autopilot/", "core/canary-keyring", "core/cluster/", "core/hsm/", "core/index-header-hmac-key",
	"core/initialize-lock", "core/keyring", "core/leader", "core/license", "core/lock", "core/master", "core/plugin-catalog-initialized", "core/poison-pill", "core/raft/",
	"core/recovery-", "core/replication/", "core/root-key", "core/seal-", "core/shamir-kek", "core/unseal-keys-backup", "core/upgrade/", "core/versions/", "core/wrapping/",
	"sys/billing/", "sys/counters/", "sys/mfa/totpkeys/", "sys/sscGenCounter", "sys/uiconfig_plaintext",
	// Each mount in use has been read or reported by now. What is left belongs to disabled mounts, and to the cubbyholes of revoked tokens.
	"auth/", "logical/",
}

// serverSettings imports what belongs to no mount and no client: audit, CORS, lockouts.
type serverSettings struct{ *run }

// rest imports the server's own settings, and reports the records that nothing has read. It runs last.
func (r *run) rest(ctx context.Context) error {
	w, s := &writer{store: r.store}, serverSettings{r}
	for _, in := range r.realms {
		for _, part := range []func(context.Context, *realm, *writer) error{s.auditDevices, s.auditedHeaders, s.cors, s.uiHeaders, s.lockouts, s.leftBehind} {
			if err := part(ctx, in, w); err != nil {
				return err
			}
		}
	}
	if err := w.flush(ctx); err != nil {
		return err
	}
	if err := r.unknown("", "sys/", r.report.Lose); err != nil {
		return err
	}
	r.reportEmpty()
	return r.checkOwnPolicies(ctx, r.realms[0])
}

// reportEmpty reports the empty files of the file backend. A crash or a full disk leaves them, in place of a record or as a temporary file.
func (r *source) reportEmpty() {
	for _, key := range r.from.Empty() {
		report := r.report.Lose
		if strings.HasPrefix(key, "sys/policy/") { // it may have denied something
			report = r.report.Alert
		}
		report("sys/raw/"+key, "not imported: the record's file is empty, so Vault cannot read it either. Restore the file from a backup, or delete it if a crash left it")
	}
}

// leftBehind reports the settings that are known and never imported, and skips the bookkeeping.
func (r serverSettings) leftBehind(_ context.Context, in *realm, _ *writer) error {
	for _, known := range []struct {
		prefix, path, text string
		report             func(path, text string)
	}{
		{"core/plugin-catalog/", "sys/plugins/catalog", "the old server's registrations are not imported, because they name its files. Register each plugin here before the import", r.report.Note},
		{"core/plugin-runtime-catalog/", "sys/plugins/runtimes/catalog", "not imported: this server does not run plugins in containers", r.report.Lose},
		{"sys/config/ui/custom-messages/", "sys/config/ui/custom-messages", "not imported: this server's web UI shows no custom messages", r.report.Lose},
		{"core/raft/autopilot/configuration", "sys/storage/raft/autopilot/configuration", "the old cluster had its own autopilot settings. If you need them: vault operator raft autopilot set-config", r.report.Note},
	} {
		for _, err := range r.from.Names(in.prefix + known.prefix) {
			if err != nil {
				return err
			}
			known.report(in.path+known.path, known.text)
			break
		}
		if err := r.from.Pass(in.prefix + known.prefix); err != nil {
			return err
		}
	}
	for _, prefix := range bookkeeping {
		if err := r.from.Pass(in.prefix + prefix); err != nil {
			return err
		}
	}
	return nil
}

// unknown reports the unread records below prefix at the API path at, one line for each feature, and marks them as read.
func (r *source) unknown(prefix, at string, report func(path, reason string)) error {
	counts := map[string]int{}
	for key, err := range r.from.Unread(prefix) {
		if err != nil {
			return err
		}
		counts[feature(strings.TrimPrefix(key, prefix))]++
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		report(at, fmt.Sprintf("not imported: data of %q, which this server cannot read (records: %d). Check whether you use that feature", name, counts[name]))
	}
	return r.from.Pass(prefix)
}

// feature is the first segment of a storage key that says what it is about.
func feature(key string) string {
	const uuidLength = 36
	segments := strings.Split(key, "/")
	for len(segments) > 1 && (slices.Contains([]string{"core", "sys", "config", "namespaces"}, segments[0]) || len(segments[0]) == uuidLength) {
		segments = segments[1:]
	}
	return segments[0]
}
