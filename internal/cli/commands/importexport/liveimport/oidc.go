package liveimport

import (
	"context"
	"net/url"
)

// copyOIDC copies the settings of identity tokens and OIDC providers. It does not copy private signing keys or client secrets,
// because the API cannot set them.
func (r *namespaceCopy) copyOIDC(ctx context.Context) error {
	const prefix = "identity/oidc/"
	config, err := r.readSource(ctx, prefix+"config")
	if err != nil {
		return err
	}
	if !isZero(config["issuer"]) {
		r.writeOrReport(ctx, prefix+"config", config)
	}

	for _, kind := range []string{"key", "role", "scope", "assignment", "provider"} {
		names, listedAll, err := r.listSource(ctx, prefix+kind)
		if err != nil {
			return err
		}

		for _, name := range names {
			apiPath := prefix + kind + "/" + name
			data, err := r.readSource(ctx, apiPath)
			if err != nil {
				return err
			}
			if data == nil || apiPath == prefix+"assignment/allow_all" { // built in
				continue
			}

			r.translateOIDC(kind, apiPath, data)
			if _, err := r.writeOrWithhold(ctx, apiPath, data); err != nil {
				return err
			}
		}
		r.prune(ctx, listedAll, prefix+kind+"/", names)
	}

	return r.reportAll(ctx, prefix+"client",
		"not copied, because the API cannot set a client ID or client secret; create the client again, or import a snapshot")
}

// translateOIDC rewrites the entity and group IDs, mount accessors and issuer in data for the new server.
func (r *namespaceCopy) translateOIDC(kind, apiPath string, data map[string]any) {
	switch kind {
	case "role":
		r.addNote(apiPath, "on the new server, this role's tokens have a different signing key and subject; "+
			"services that verify the tokens must fetch the public keys again")
		fallthrough
	case "scope":
		data["template"] = r.translateAccessors(asString(data["template"]))
	case "assignment":
		data["entity_ids"], data["group_ids"] = r.translateIDs(data["entity_ids"]), r.translateIDs(data["group_ids"])
	case "provider":
		// A read always returns the full issuer URL. If no issuer is configured, the server derives that URL from its own
		// address. A write accepts only the scheme and host.
		issuer, err := url.Parse(asString(data["issuer"]))
		delete(data, "issuer")
		if err != nil || issuer.Host == "" || apiPath == "identity/oidc/provider/default" {
			return
		}

		if origin := issuer.Scheme + "://" + issuer.Host; origin != r.from.Address() {
			data["issuer"] = origin
			r.addNote(apiPath, "the copied provider keeps the issuer URL "+origin+", so that URL must point to the new server")
		}
	}
}
