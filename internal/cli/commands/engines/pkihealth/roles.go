package pkihealth

import (
	"context"
	"slices"
	"strings"
)

// eachRole calls check for every role. It reports allFine if there are roles but no findings.
func (r *run) eachRole(ctx context.Context, allFine string, check func(name, path string, role object)) {
	names, _ := r.keys(ctx, r.apiPath("roles"))
	for _, name := range names {
		path := r.apiPath("roles/" + name)
		if role, _ := r.get(ctx, path, false); role != nil {
			check(name, path, role)
		}
	}

	if len(names) > 0 && len(r.findings) == 0 {
		r.report(OK, r.apiPath("roles"), "%s", allFine)
	}
}

func checkLocalhost(ctx context.Context, r *run) {
	r.eachRole(ctx, "No role allows localhost in addition to its allowed_domains.", func(_, path string, role object) {
		if role["allow_localhost"] == true && len(role.list("allowed_domains")) > 0 {
			r.report(Warning, path, "The role allows localhost in addition to its allowed_domains. Set allow_localhost=false.")
		}
	})
}

func checkGlobWildcards(ctx context.Context, r *run) {
	r.eachRole(ctx, "No role allows both glob domains and wildcard certificates.", func(_, path string, role object) {
		domains := role.list("allowed_domains")
		glob := slices.IndexFunc(domains, func(d string) bool { return strings.Contains(d, "*") })
		if role["allow_glob_domains"] == true && role["allow_wildcard_certificates"] == true && glob >= 0 {
			r.report(Warning, path, "The glob %s lets this role issue wildcard certificates for subdomains at any depth. "+
				"Set allow_wildcard_certificates=false, or use allow_subdomains.", domains[glob])
		}
	})
}

func checkNoStore(ctx context.Context, r *run) {
	var crl object
	crlRead := false

	const allFine = "No role stores certificates, except the roles in this check's allowed_roles setting."
	r.eachRole(ctx, allFine, func(name, path string, role object) {
		if role["no_store"] == true || slices.Contains(r.settings["allowed_roles"].([]string), name) {
			return
		}

		if !crlRead {
			crl, _ = r.read(ctx, r.apiPath("config/crl"))
			crlRead = true
		}

		if crl["auto_rebuild"] == true {
			r.report(Informational, path,
				"The role stores its certificates. If the role issues many short-lived certificates, set no_store=true.")
		} else {
			r.report(Warning, path, "The role stores its certificates, and each revocation rebuilds the CRL. "+
				"Set no_store=true on the role, or auto_rebuild=true at config/crl.")
		}
	})
}
