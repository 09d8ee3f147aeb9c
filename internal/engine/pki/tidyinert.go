package pki

import (
	"maps"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// inertTidySettings returns Vault's defaults for the settings that have no effect here. Auto-tidy stores them only to return them, or
// tools such as Terraform would see a change in every plan.
func inertTidySettings() map[string]any {
	return map[string]any{
		"tidy_acme":                                false,
		"tidy_revoked_cert_issuer_associations":    false,
		"tidy_move_legacy_ca_bundle":               false,
		"tidy_revocation_queue":                    false,
		"tidy_cross_cluster_revoked_certs":         false,
		"tidy_cert_metadata":                       false,
		"tidy_cmpv2_nonce_store":                   false,
		"maintain_stored_certificate_counts":       false,
		"publish_stored_certificate_count_metrics": false,
		"acme_account_safety_buffer":               int64(2592000),
		"revocation_queue_safety_buffer":           int64(172800),
		"min_startup_backoff_duration":             int64(300),
		"max_startup_backoff_duration":             int64(900),
	}
}

// editInert sets the inertTidySettings that d has. A duration of 0 restores the default.
func (a *autoTidy) editInert(d engine.Data) {
	inert := map[string]any{}
	maps.Copy(inert, a.Inert) // a cached configuration may share a.Inert

	for name, defaultValue := range inertTidySettings() {
		if d.Has(name) {
			delete(inert, name)
		}

		// A setting is a duration or a boolean, and is stored only if it differs from its default.
		seconds := int64(d.Duration(name) / time.Second)
		if seconds > 0 && defaultValue != any(seconds) {
			inert[name] = seconds
		} else if d.Bool(name) {
			inert[name] = true
		}
	}
	a.Inert = inert
}
