package pkihealth

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/usertext"
)

func checkIssuerExpiry(_ context.Context, r *run) {
	for _, i := range r.issuers {
		kind := "intermediate"
		if i.root {
			kind = "root"
		}
		left := time.Until(i.cert.NotAfter)
		day := i.cert.NotAfter.Format(time.DateOnly)
		status := grade(r.settings, kind+"_expiry", func(d duration) bool { return left <= d.value() })

		switch {
		case left <= 0:
			r.report(Critical, i.path, "The %s %s expired on %s. Create a replacement, then delete the expired issuer.", kind, i.name, day)
		case status == OK:
			r.report(OK, i.path, "The %s %s is valid until %s.", kind, i.name, day)
		default:
			r.report(status, i.path, "The %s %s expires on %s, in %d days. Create a replacement and distribute it to clients.",
				kind, i.name, day, left/(24*time.Hour))
		}
	}
}

func checkCRLExpiry(ctx context.Context, r *run) {
	config, _ := r.read(ctx, r.apiPath("config/crl")) // the CRLs are public, so continue without the config
	disabled := config["disable"] == true
	deltaDisabled := disabled || config["enable_delta"] == false

	for _, i := range r.issuers {
		if i.keyID == "" { // without its key, an issuer signs no CRL
			continue
		}
		r.checkCRL(ctx, i.path+"/crl", "crl_expiry_pct_critical", disabled)
		r.checkCRL(ctx, i.path+"/crl/delta", "delta_crl_expiry_pct_critical", deltaDisabled)
	}
}

// checkCRL checks how much of a CRL's validity period has passed. A stale CRL is only informational if it is disabled.
func (r *run) checkCRL(ctx context.Context, path, setting string, off bool) {
	data, _ := r.get(ctx, path, false)
	if data.text("crl") == "" { // not every issuer signs CRLs
		return
	}

	lists, err := usertext.CRLs(data.text("crl"))
	if err != nil {
		r.report(Critical, path, "Clients cannot read this CRL: %v.", err)
		return
	}

	from, until := lists[0].ThisUpdate, lists[0].NextUpdate
	criticalPercent, _ := strconv.Atoi(fmt.Sprint(r.settings[setting])) // set has validated it
	criticalAge := until.Sub(from) / 100 * time.Duration(criticalPercent)
	switch expiry := until.Format(time.RFC3339); {
	case time.Since(from) < criticalAge:
		r.report(OK, path, "The CRL is valid until %s.", expiry)
	case off:
		r.report(Informational, path, "The CRL is only valid until %s. This is not critical, because config/crl disables this CRL.", expiry)
	default:
		r.report(Critical, path, "The CRL is only valid until %s. To rebuild the CRL, send a read request to %s. "+
			"Also set auto_rebuild=true at config/crl.", expiry, r.apiPath("crl/rotate"))
	}
}

func checkRootKeys(ctx context.Context, r *run) {
	for _, i := range r.issuers {
		if !i.root || i.keyID == "" {
			continue
		}

		key, ok := r.read(ctx, r.apiPath("key/"+i.keyID))
		if !ok {
			continue
		}

		if key.text("managed_key_id") != "" {
			r.report(OK, i.path, "The private key of the root CA %s is in an HSM or KMS.", i.name)
		} else {
			r.report(Informational, i.path, "The server stores the private key of the root CA %s. "+
				"It is safer to keep that key in an HSM or offline, and to import only intermediate CAs.", i.name)
		}
	}
}

func checkRootLeaves(ctx context.Context, r *run) {
	serials, ok := r.keys(ctx, r.apiPath("certs"))
	if !ok {
		return
	}

	sample := serials[:min(len(serials), r.settings["certs_to_fetch"].(int))]
	reported := map[string]bool{}
	for _, serial := range sample {
		data, ok := r.get(ctx, r.apiPath("cert/"+serial), false)
		if !ok {
			return
		}
		certs, err := usertext.Certificates(data.text("certificate"), usertext.AnyPurpose)
		if err != nil { // tidy may have removed it since the list request
			continue
		}
		if certs[0].IsCA {
			continue
		}

		for _, i := range r.issuers {
			if i.root && !reported[i.path] && i.signed(certs[0]) {
				reported[i.path] = true
				r.report(Warning, i.path, "The root CA %s signed the leaf certificate %s. "+
					"Issue leaf certificates from an intermediate, which is easier to replace than a root.", i.name, serial)
			}
		}
	}

	if len(reported) == 0 {
		r.report(OK, r.apiPath("certs"), "No root CA signed a leaf certificate. Checked %d of %d certificates.", len(sample), len(serials))
	}
}
