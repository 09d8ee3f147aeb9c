package pkihealth

import (
	"context"
	"slices"
	"strings"
)

func checkAuditKeys(ctx context.Context, r *run) {
	tune, ok := r.read(ctx, r.tunePath())
	if !ok {
		return
	}

	ignored := r.settings["ignored_parameters"].([]string)
	lists := []struct{ name, public string }{
		{"audit_non_hmac_request_keys",
			`csr certificate issuer_ref common_name alt_names other_sans ip_sans uri_sans ttl not_after serial_number key_type
			private_key_format managed_key_name managed_key_id ou organization country locality province street_address postal_code
			permitted_dns_domains policy_identifiers ext_key_usage_oids`},
		{"audit_non_hmac_response_keys", "certificate issuing_ca serial_number error ca_chain"},
	}

	for _, list := range lists {
		for key := range strings.FieldsSeq(list.public) {
			if !slices.Contains(tune.list(list.name), key) && !slices.Contains(ignored, key) {
				r.report(Informational, r.tunePath(),
					"Audit logs hide the field %s, which is not secret. To see its value, add the field to %s.", key, list.name)
			}
		}
	}

	for _, list := range lists {
		for _, key := range []string{"private_key", "pem_bundle"} {
			if slices.Contains(tune.list(list.name), key) && !slices.Contains(ignored, key) {
				r.report(Warning, r.tunePath(),
					"Audit logs show the field %s, which contains private keys. Remove the field from %s.", key, list.name)
			}
		}
	}

	if len(r.findings) == 0 {
		r.report(OK, r.tunePath(), "Audit logs show the public parameters and hide private keys.")
	}
}

func checkCacheHeaders(ctx context.Context, r *run) {
	tune, ok := r.read(ctx, r.tunePath())
	if !ok {
		return
	}

	if tune.hasHeader("passthrough_request_headers", "If-Modified-Since") && tune.hasHeader("allowed_response_headers", "Last-Modified") {
		r.report(OK, r.tunePath(), "The mount allows If-Modified-Since and Last-Modified.")
	} else {
		r.report(Informational, r.tunePath(), "To stop Vault from resending an unchanged CRL, "+
			"add If-Modified-Since to passthrough_request_headers and Last-Modified to allowed_response_headers. "+
			"Strongroom sends the CRL even if it is unchanged, so disable this check if your server is Strongroom.")
	}
}

func checkACMEHeaders(ctx context.Context, r *run) {
	config, ok := r.read(ctx, r.apiPath("config/acme"))
	if !ok {
		return
	}
	if config["enabled"] != true {
		r.report(NotApplicable, r.apiPath("config/acme"), "ACME is off.")
		return
	}

	tune, ok := r.read(ctx, r.tunePath())
	if !ok {
		return
	}

	needed := []string{"Replay-Nonce", "Link", "Location"}
	missing := slices.DeleteFunc(needed, func(h string) bool { return tune.hasHeader("allowed_response_headers", h) })
	if len(missing) == 0 {
		r.report(OK, r.tunePath(), "The mount allows the headers that ACME needs.")
	} else {
		r.report(Warning, r.tunePath(), "ACME clients will fail. Add %s to allowed_response_headers.", strings.Join(missing, ", "))
	}
}

// checkACME never connects to the address in config/cluster: a mount's setting must not choose where the operator's machine connects.
func checkACME(ctx context.Context, r *run) {
	path := r.apiPath("config/acme")
	config, ok := r.read(ctx, path)
	if !ok {
		return
	}

	hasIntermediate := slices.ContainsFunc(r.issuers, func(i issuer) bool { return !i.root })
	if !hasIntermediate {
		r.report(NotApplicable, path, "The mount has only root CAs, which should not issue certificates to ACME clients.")
		return
	}
	if config["enabled"] != true {
		r.report(Informational, path, "ACME is off. If you enable it, clients can renew their own certificates.")
		return
	}

	cluster, ok := r.read(ctx, r.apiPath("config/cluster"))
	if !ok {
		return
	}
	if strings.HasPrefix(cluster.text("path"), "https://") {
		r.report(OK, path, "ACME is on, at %s/acme/directory.", cluster.text("path"))
	} else {
		r.report(Warning, r.apiPath("config/cluster"), "ACME is on, but has no HTTPS URL, which ACME clients need. "+
			"At config/cluster, set the path parameter to this mount's https:// URL.")
	}
}
