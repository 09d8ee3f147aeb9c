package storageimport

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// internalPrefixes are safe to skip. Their records describe the old servers, their keys and their usage, or duplicate other records.
var internalPrefixes = []string{
	"core/activation-flags", "core/autoloaded-license", "core/autopilot/", "core/canary-keyring",
	"core/cluster/", "core/hsm/", "core/index-header-hmac-key",
	"core/initialize-lock", "core/keyring", "core/leader", "core/license", "core/lock",
	"core/master", "core/plugin-catalog-initialized", "core/poison-pill", "core/raft/",
	"core/recovery-", "core/replication/", "core/root-key", "core/seal-", "core/shamir-kek",
	"core/unseal-keys-backup", "core/upgrade/", "core/versions/", "core/wrapping/",
	"pki-certificate-counts/", "sys/billing/", "sys/counters/", "sys/mfa/totpkeys/", "sys/sscGenCounter", "sys/uiconfig_plaintext",
	// When this list is applied, the import has already read or reported every enabled mount. Any other record under these two
	// prefixes belongs to a disabled mount or to a revoked token's cubbyhole.
	"auth/", "logical/",
}

// importSettings imports the server-wide settings, and reports any record of the snapshot that the import has not read. It must
// therefore run after the other records have been imported.
func (r *importRun) importSettings(ctx context.Context) error {
	w := &batchWriter{store: r.store}
	steps := []func(context.Context, *oldNamespace, *batchWriter) error{
		r.importAuditDevices, r.importAuditedHeaders, r.importCORS, r.importUIHeaders, r.importLockouts, r.reportUnsupported,
	}
	for _, ns := range r.namespaces {
		for _, step := range steps {
			if err := step(ctx, ns, w); err != nil {
				return err
			}
		}
	}
	if err := w.flush(ctx); err != nil {
		return err
	}

	if err := r.reportUnread("", "sys/", r.report.AddLoss); err != nil {
		return err
	}
	r.reportEmpty()
	return r.checkExistingPolicies(ctx, r.namespaces[0])
}

// reportEmpty reports empty files in Vault's file storage backend, which a crash or a full disk can leave behind.
func (r *source) reportEmpty() {
	for _, key := range r.snapshot.EmptyKeys() {
		report := r.report.AddLoss
		if strings.HasPrefix(key, "sys/policy/") { // the lost policy may have had deny rules
			report = r.report.Alert
		}
		report("sys/raw/"+key, "not imported: the record's file is empty, so Vault cannot read it either. "+
			"Restore the file from a backup, or delete the file if a crash left it behind")
	}
}

// reportUnsupported reports known settings that cannot be imported, and marks the records under internalPrefixes as read.
func (r *importRun) reportUnsupported(_ context.Context, ns *oldNamespace, _ *batchWriter) error {
	unsupported := []struct {
		prefix, path, text string
		report             func(path, text string)
	}{
		{
			prefix: "core/plugin-catalog/",
			path:   "sys/plugins/catalog",
			text: "plugin registrations are not imported, because they refer to files on the old server. " +
				"Register each plugin on this cluster before the import",
			report: r.report.Note,
		},
		{
			prefix: "core/plugin-runtime-catalog/",
			path:   "sys/plugins/runtimes/catalog",
			text:   "not imported: this server does not run plugins in containers",
			report: r.report.AddLoss,
		},
		{
			prefix: "sys/config/ui/custom-messages/",
			path:   "sys/config/ui/custom-messages",
			text:   "not imported: this server's web UI does not support custom messages",
			report: r.report.AddLoss,
		},
		{
			prefix: "core/raft/autopilot/configuration",
			path:   "sys/storage/raft/autopilot/configuration",
			text: "the old cluster had its own autopilot settings. " +
				"If you need them, set them with: vault operator raft autopilot set-config",
			report: r.report.Note,
		},
	}

	for _, known := range unsupported {
		for _, err := range r.snapshot.ListKeys(ns.prefix + known.prefix) {
			if err != nil {
				return err
			}
			known.report(ns.path+known.path, known.text)
			break
		}
		if err := r.snapshot.Skip(ns.prefix + known.prefix); err != nil {
			return err
		}
	}

	// Vault Enterprise does not document the keys of its snapshot schedules. Outside this internal prefix, reportUnread finds them.
	for key, err := range r.snapshot.Unread(ns.prefix + "core/raft/") {
		if err != nil {
			return err
		}
		if strings.Contains(key, "snapshot") {
			r.report.AddLoss("sys/storage/raft/snapshot-auto/config",
				"not imported: create the snapshot schedules on this cluster, with a new path_prefix")
			break
		}
	}

	for _, prefix := range internalPrefixes {
		if err := r.snapshot.Skip(ns.prefix + prefix); err != nil {
			return err
		}
	}
	return nil
}

// reportUnread reports the unread records below prefix, one entry per feature, and marks them as read.
func (r *source) reportUnread(prefix, apiPath string, report func(path, reason string)) error {
	counts := map[string]int{}
	for key, err := range r.snapshot.Unread(prefix) {
		if err != nil {
			return err
		}
		counts[featureName(strings.TrimPrefix(key, prefix))]++
	}

	for _, name := range slices.Sorted(maps.Keys(counts)) {
		report(apiPath, fmt.Sprintf("not imported: this server cannot read the stored data for the feature %q (number of records: %d). "+
			"Check whether you use that feature", name, counts[name]))
	}
	return r.snapshot.Skip(prefix)
}

// featureName returns the first segment of a storage key that is not a UUID or a generic name such as "core".
func featureName(key string) string {
	const uuidLength = 36
	isGeneric := func(segment string) bool {
		return slices.Contains([]string{"core", "sys", "config", "namespaces"}, segment) || len(segment) == uuidLength
	}

	segments := strings.Split(key, "/")
	for len(segments) > 1 && isGeneric(segments[0]) {
		segments = segments[1:]
	}
	return segments[0]
}
