package mirror

import (
	"context"
	"net/url"
)

// oidcCopy copies a namespace's objects below identity/oidc.
type oidcCopy struct{ *namespaceCopy }

// copyOIDC copies the settings of identity tokens and OIDC providers. Signing keys and client secrets cannot be set through the API.
func (r oidcCopy) copyOIDC(ctx context.Context) error {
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
			if _, err := r.putRestricted(ctx, apiPath, data); err != nil {
				return err
			}
		}
		r.prune(ctx, listedAll, prefix+kind+"/", names)
	}
	return r.reportAll(ctx, prefix+"client", "not copied, because its client ID and secret cannot be set; create it again, or import a snapshot")
}

// translateOIDC replaces the old server's IDs, accessors and issuer in data with values for the new server.
func (r oidcCopy) translateOIDC(kind, apiPath string, data map[string]any) {
	switch kind {
	case "role":
		r.note(apiPath, "its tokens have a different signing key and subject on the new server; verifiers must fetch the keys again")
		fallthrough
	case "scope":
		data["template"] = r.translateAccessors(asString(data["template"]))
	case "assignment":
		data["entity_ids"], data["group_ids"] = r.translateIDs(data["entity_ids"]), r.translateIDs(data["group_ids"])
	case "provider":
		// A read returns the full issuer URL, even if no issuer is configured and the URL is derived from the server's address. A write
		// accepts only the scheme and host.
		issuer, err := url.Parse(asString(data["issuer"]))
		delete(data, "issuer")
		if err != nil || issuer.Host == "" || apiPath == "identity/oidc/provider/default" {
			return
		}
		if origin := issuer.Scheme + "://" + issuer.Host; origin != r.from.Address() {
			data["issuer"] = origin
			r.note(apiPath, "it keeps the issuer "+origin+", which must point to the new server")
		}
	}
}
